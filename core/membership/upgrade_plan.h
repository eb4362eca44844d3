#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"

namespace gavel::core {

// Why a cluster cannot rise to the newest format level.
struct Obstacle {
    std::string_view code{};  // Stable.
    std::string detail{};
    std::string remedy{};
    statemachine::MemberNumber member{};  // 0: nobody in particular.
    bool may_pass{};                      // Within a moment, and by itself.
};

// Pure. A member counts only if it reported `within` that time: it may have gone back to its old
// program since an earlier report, or be on its way there.
std::vector<Obstacle> obstacles_to_upgrade(const Status& status, std::chrono::milliseconds within);

}  // namespace gavel::core
