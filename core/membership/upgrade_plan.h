#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"

namespace gavel::core {

// A reason why a cluster cannot upgrade to the newest format level.
struct Obstacle {
    std::string_view code{};  // This is stable and part of the API.
    std::string detail{};
    std::string remedy{};
    statemachine::MemberNumber member{};  // This is 0 if no single member is the cause.
    bool may_pass{};                      // The obstacle may soon disappear by itself.
};

// A member counts as reachable only if its last report is more recent than `within`. After an older
// report it may have been rolled back, or may be restarting for a rollback.
std::vector<Obstacle> obstacles_to_upgrade(const Status& status, std::chrono::milliseconds within);

}  // namespace gavel::core
