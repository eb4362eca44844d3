#pragma once

#include <chrono>
#include <string>

#include "cli/context.h"
#include "cli/survey/restart_queue.h"

namespace gavel::cli {

struct RestartOptions {
    std::string check{};   // This shell command runs before the restart, unless it is empty.
    std::string verify{};  // This one runs once the member is ready again.
    std::chrono::milliseconds ready_within = ready_within_default;
    bool rescues = false;     // A member that is not ready is restarted at once.
    bool rolls_back = false;  // This implies `rescues`, and cancels the waiting restarts.
};

// Runs the context's command when the member at its single endpoint can be stopped safely, and
// holds the restart lock until that member is ready again. Returns the process's exit code.
int run_rolling_restart(const Context& context, const RestartOptions& options);

}  // namespace gavel::cli
