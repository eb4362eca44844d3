#pragma once

#include <functional>
#include <optional>

#include "api/call.h"
#include "base/point.h"
#include "statemachine/commands.h"

namespace gavel::api {

struct ApplyRequest {
    statemachine::ApplyTree command{};  // It has all puts, sorted by key, and no `if_as_at` yet.
    std::optional<Point> if_as_at{};
    bool is_dry_run{};
};

// Parses the call in slices, between which the HTTP thread serves others. It responds to an invalid
// request itself.
void parse_apply(const CallPtr& call, std::function<void(const CallPtr&, ApplyRequest)> then);

}  // namespace gavel::api
