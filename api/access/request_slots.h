#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "api/call.h"
#include "base/result.h"

// A request that stays open takes one of the member's slots, and counts against a limit of its
// identity. The route's declaration decides which. Operators have a reserve of slots.
namespace gavel::api {

// The slot is returned when the last copy is destroyed.
using RequestSlot = std::shared_ptr<void>;

// Counts a stream or a poll against the identity's `streams` limit until the response ends. The
// router calls this before the handler runs.
std::optional<Problem> count_stream(Call& call);

// A handler calls this when its request is about to stay open. A caller without any rights gets no
// slot. The route must declare `stream`, `poll`, `lock_request` or `backup`.
Result<RequestSlot, Problem> take_slot(Call& call);

// Returns the error for a limit that each member enforces separately, such as "streams".
Problem identity_limit_error(std::string_view identity, std::uint64_t maximum,
                             std::string_view unit, std::string_view limit);

}  // namespace gavel::api
