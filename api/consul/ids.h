#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/names.h"
#include "base/result.h"
#include "statemachine/types.h"

// Consul names sessions and nodes by UUIDs. Ours are a hash of the number and then the number, so
// no table is needed, and an id of a real Consul names nothing here.
namespace gavel::api::consul {

std::string uuid_of(std::uint64_t number);

// unknown_session for a UUID that is none of ours. The error is Consul's for what is no UUID.
Result<statemachine::SessionId, Unfit> session_in(std::string_view uuid);

}  // namespace gavel::api::consul
