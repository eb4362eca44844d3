#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/consul/messages.h"
#include "api/json/json.h"
#include "api/names.h"
#include "base/result.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"
#include "statemachine/types.h"

// These functions convert keys and sessions between Consul's API and the state machine.
namespace gavel::api::consul {

void write_entry(JsonWriter& json, const statemachine::KeyValue& key, bool with_value);
void write_entry(JsonWriter& json, const statemachine::Session& session);

// Consul accepts any bytes in a key, but Gavel does not.
std::optional<ErrorReply> validate_key(std::string_view key);

// Consul has no content types, so the type is inferred from the value.
void set_value(const Call& call, statemachine::ConsulOperation& operation, std::string_view value);

// Returns 0 for an empty text, and unknown_session for a text that identifies no session.
statemachine::SessionId session_id_or_unknown(std::string_view uuid);
// Returns Consul's message for a lock operation whose session was not found.
std::string missing_session_message(std::string_view uuid);

// Consul identifies sessions and nodes by UUIDs. Gavel's UUIDs consist of a hash of the numeric ID
// followed by that ID, so no table is needed, and an ID from a real Consul matches nothing.

std::string uuid_of(std::uint64_t number);

// Returns unknown_session for a UUID that Gavel did not issue, and Consul's error for a malformed
// one.
Result<statemachine::SessionId, Unfit> parse_session_uuid(std::string_view uuid);

}  // namespace gavel::api::consul
