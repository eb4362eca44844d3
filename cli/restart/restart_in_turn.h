#pragma once

#include <chrono>
#include <string>

#include "cli/context.h"
#include "cli/restart/turns.h"

namespace gavel::cli {

struct RestartOptions {
    std::string check{};   // For the shell. Empty: none.
    std::string verify{};  // Likewise, once the member is back.
    std::chrono::milliseconds ready_within = ready_within_default;
    bool rescues = false;    // A member that does not serve is restarted at once.
    bool goes_back = false;  // Likewise, and the members that wait keep their programs.
};

// Runs the context's command when the member at its one endpoint can be spared, and keeps the turn
// until that member is back. Returns the process's exit code.
int restart_in_turn(const Context& context, const RestartOptions& options);

}  // namespace gavel::cli
