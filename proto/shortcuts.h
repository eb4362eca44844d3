#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "paxos/records.h"
#include "proto/peer_message.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"

// Declares the two implementations behind codec.h; this header is private to proto/. A shortcut
// handles only the most common forms of puts and lock operations, and declines the rest. It avoids
// the objects of the generated code, which cost five times as much, and gives the same result.
//
// Without the shortcuts, a put costs the members 10% more CPU time if the generated messages use an
// arena, and 6% more if they are reused.
namespace gavel::proto {

std::optional<std::string> encode_by_shortcut(const statemachine::Entry& entry);
std::optional<std::string> encode_by_shortcut(const PeerMessage& message);
std::optional<std::string> encode_by_shortcut(const statemachine::RowValue& value);
// If these return false, the content of `into` is unspecified. It must be newly constructed.
bool decode_by_shortcut(std::string_view bytes, statemachine::Entry& into);
bool decode_by_shortcut(std::string_view bytes, PeerMessage& into);
bool decode_by_shortcut(std::string_view bytes, statemachine::PastVersion& into);
bool decode_by_shortcut(std::string_view bytes, paxos::LogEntry& into);

std::string encode_by_schema(const statemachine::Entry& entry);
std::string encode_by_schema(const PeerMessage& message);
std::string encode_by_schema(const statemachine::RowValue& value);
Result<statemachine::Entry> decode_entry_by_schema(std::string_view bytes);
Result<paxos::LogEntry> decode_log_entry_by_schema(std::string_view bytes);
Result<PeerMessage> decode_peer_message_by_schema(std::string_view bytes);
Result<statemachine::RowValue> decode_row_by_schema(statemachine::Table table,
                                                    std::string_view bytes);

}  // namespace gavel::proto
