#pragma once

#include <string_view>

#include "proto/peer_message.h"

namespace gavel::schema {
class PeerMessage;
}

// Programs below format level 8 close the connection when a message has a field that they do not
// know. So they exchange health and the bootstrap base as state hashes of slots at which no states
// are compared, and alarms as text. Only the codecs use these functions.
namespace gavel::proto {

bool has_legacy_form(const PeerMessage& message);

// Rewrites `encoded`, which holds the current form of `message`.
void convert_to_legacy_form(const PeerMessage& message, schema::PeerMessage& encoded);

// Returns a BootstrapBase, or the report with its health moved out of its hashes.
PeerMessage read_report_without_health(MemberReport report);

// Adds what the text says to the condition's alarms and unreachable members.
void read_alarm_text(std::string_view text, Condition& condition);

}  // namespace gavel::proto
