#pragma once

#include <sys/types.h>

#include "cli/lock/lease.h"

namespace gavel::cli {

// `gavel lock` may be killed or frozen while its command keeps running. While this object exists, a
// small process in its own session then terminates the command's group, before another client can
// acquire the lock. The supervisor owns it and uses it on the main thread.
class ChildWatchdog {
public:
    ChildWatchdog(pid_t group, const Lease& lease, OnLost on_lost);
    ~ChildWatchdog();
    ChildWatchdog(const ChildWatchdog&) = delete;
    ChildWatchdog& operator=(const ChildWatchdog&) = delete;

    // Returns false if no watchdog is needed or no process can be created.
    bool is_running() const { return pid_ > 0; }
    // Sets when gavel itself would kill the group. The watchdog waits slightly longer.
    void set_deadline(BootClock::time_point kill_at);
    bool has_killed() const;

private:
    struct Shared;
    [[noreturn]] void run(pid_t parent, pid_t group, const Lease& lease, OnLost on_lost);

    Shared* shared_ = nullptr;
    pid_t pid_ = -1;
};

}  // namespace gavel::cli
