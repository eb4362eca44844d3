#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "cli/common/boot_clock.h"
#include "cli/lock/lease.h"
#include "cli/lock/session_keeper.h"
#include "cli/output/streams.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"

namespace gavel::cli {

// The lock that a child runs under.
struct Tenure {
    std::string lock{};
    std::string session{};
    OnLost on_lost = OnLost::term;
    bool within_another = false;   // Another `gavel lock` runs this one.
    bool within_a_watch = false;   // `gavel watch --exec` does.
    bool shares_terminal = false;  // With others of our group, who get it when they ask for it.
    std::optional<std::chrono::milliseconds> time_limit{};  // The child is stopped after this time.
};

struct CommandEnd {
    int exit_code = 0;  // This is 114 if the time limit stopped the child.
    bool is_lock_lost = false;
    bool was_interrupted = false;  // The loss of the lock stopped it, so its code means nothing.
};

// Watches over a child that runs under a lock: passes signals on, judges the loss of the session
// and tells when it is in jeopardy, and hands the terminal to and fro. Returns once the warden has
// no processes left.
CommandEnd supervise(Child& child, Warden& warden, SignalQueue& signals,
                     const SessionKeeper& keeper, const Tenure& tenure, MessageQueue& messages);

// The same without a lock: returns the child's exit code; `signalled` becomes the signal that was
// passed on to it last, but TERM and HUP stay. A child that wants the terminal needs SIGCONT among
// the signals.
int wait_for(Child& child, SignalQueue& signals, int& signalled);
// Returns nothing if the child still runs at the deadline.
std::optional<int> wait_until(Child& child, SignalQueue& signals, int& signalled,
                              BootClock::time_point deadline);

}  // namespace gavel::cli
