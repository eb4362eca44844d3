#pragma once

#include <sys/types.h>

#include <set>

// These functions use /proc to inspect processes that are not children of this one.
namespace gavel::cli {

bool is_or_descends_from(pid_t process, pid_t ancestor);
bool has_a_stopped_process(pid_t group);

// Detects when the last process of a group has exited. It sends the group no signal, because
// SIGSTOP and SIGCONT can leave a forking process stopped, or make the kernel send SIGHUP to the
// group. Child owns it and uses it on its own thread.
class ProcessGroupMonitor {
public:
    explicit ProcessGroupMonitor(pid_t group) : group_(group) {}

    // Also returns true if the answer is not known yet, so the caller should ask again later.
    bool may_be_alive();

private:
    bool has_only_zombies();

    pid_t group_;
    pid_t alive_ = 0;  // This process was alive at the last scan.
    // An earlier scan found these processes exited or in another group.
    std::set<pid_t> settled_{};
};

}  // namespace gavel::cli
