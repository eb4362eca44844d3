#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/names.h"
#include "base/result.h"
#include "statemachine/types.h"

// Consul identifies sessions and nodes by UUIDs. Gavel's UUIDs consist of a hash of the numeric ID
// followed by that ID, so no table is needed, and an ID from a real Consul matches nothing.
namespace gavel::api::consul {

std::string uuid_of(std::uint64_t number);

// Returns unknown_session for a UUID that Gavel did not issue, and Consul's error for a malformed
// one.
Result<statemachine::SessionId, Unfit> parse_session_uuid(std::string_view uuid);

}  // namespace gavel::api::consul
