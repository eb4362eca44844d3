#include "cli/lock/child_watchdog.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <new>
#include <utility>

namespace gavel::cli {

struct ChildWatchdog::Shared {
    std::atomic<BootClock::time_point> kill_at;
    std::atomic<bool> has_killed{false};
    static_assert(decltype(kill_at)::is_always_lock_free, "a lock would not span two processes");
};

ChildWatchdog::ChildWatchdog(pid_t group, const Lease& lease, OnLost on_lost) {
    if (on_lost == OnLost::none) return;
    void* page =
        ::mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) return;
    shared_ = new (page) Shared{.kill_at = lease.kill_due()};
    const pid_t parent = ::getpid();
    pid_ = ::fork();
    if (pid_ == 0) run(parent, group, lease, on_lost);
}

ChildWatchdog::~ChildWatchdog() {
    if (is_running()) {
        ::kill(pid_, SIGKILL);
        ::waitpid(pid_, nullptr, 0);
    }
    if (shared_ != nullptr) ::munmap(shared_, sizeof(Shared));
}

void ChildWatchdog::set_deadline(BootClock::time_point kill_at) {
    if (is_running()) shared_->kill_at = kill_at;
}

bool ChildWatchdog::has_killed() const { return is_running() && shared_->has_killed; }

// Runs after fork() in a program with threads, so it allocates nothing.
void ChildWatchdog::run(pid_t parent, pid_t group, const Lease& lease, OnLost on_lost) {
    sigset_t all;
    sigfillset(&all);
    ::sigprocmask(SIG_SETMASK, &all, nullptr);
    ::setsid();
    ::prctl(PR_SET_NAME, "lock-warden");  // `pkill gavel` must not match it.
    ::prctl(PR_SET_PDEATHSIG, SIGHUP);
    ::closefrom(0);  // Otherwise, the reader of an inherited pipe would wait for this process.

    // If gavel is killed, the command receives TERM, the rest of its group receives TERM once the
    // command has exited, and all receive KILL after the grace period. If gavel is only stopped,
    // the group receives KILL before the TTL expires.
    const BootClock::duration slack = std::min(lease.ttl / 40, std::chrono::milliseconds(250));
    const timespec interval{.tv_sec = 0, .tv_nsec = slack.count()};
    auto grace_until = BootClock::time_point::max();
    bool has_sent_term = false;
    while (BootClock::now() < std::min(grace_until, shared_->kill_at.load() + slack)) {
        if (::getppid() != parent && grace_until == BootClock::time_point::max()) {
            if (on_lost == OnLost::kill) break;
            grace_until = BootClock::now() + lease.grace();
        }
        // The kernel has already sent the command SIGTERM. A second one would interrupt its
        // cleanup.
        const bool has_command_exited =
            grace_until != BootClock::time_point::max() && ::kill(group, 0) != 0;
        if (has_command_exited && !std::exchange(has_sent_term, true)) ::kill(-group, SIGTERM);
        ::sigtimedwait(&all, nullptr, &interval);
        // The ID of a group that has exited may be reused.
        if (::kill(-group, 0) != 0 && errno == ESRCH) ::_exit(0);
    }
    shared_->has_killed = true;
    ::kill(-group, SIGKILL);
    ::_exit(0);
}

}  // namespace gavel::cli
