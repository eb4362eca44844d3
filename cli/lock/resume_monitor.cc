#include "cli/lock/resume_monitor.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <string>
#include <string_view>

namespace gavel::cli {

namespace {

constexpr int resume_poll_interval_ms = 20;

// `status` is an open proc_pid_stat(5). The state follows the name, which may contain any
// character.
bool is_process_stopped(int status) {
    std::array<char, 128> bytes{};
    if (::pread(status, bytes.data(), bytes.size() - 1, 0) <= 0) return false;
    const std::string_view text(bytes.data());
    const std::string_view state = text.substr(text.rfind(')') + 1, 2);
    return state == " T" || state == " t";
}

// Runs after fork() in a program with threads, so it allocates nothing.
[[noreturn]] void run_resume_monitor(int status, pid_t parent, pid_t group,
                                     const ChildWatchdog& watchdog) {
    ::setpgid(0, 0);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    // SIGCONT is repeated, because it may arrive before the parent has stopped.
    while (::getppid() == parent) {
        ::poll(nullptr, 0, resume_poll_interval_ms);
        if (!is_process_stopped(status) && !watchdog.has_killed())
            ::kill(group > 1 ? -group : parent, SIGCONT);
    }
    ::_exit(0);
}

}  // namespace

ResumeMonitor::ResumeMonitor(pid_t command, const ChildWatchdog& watchdog) {
    const std::string file = "/proc/" + std::to_string(command) + "/stat";
    const int status = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (status < 0) return;
    const pid_t parent = ::getpid();
    const pid_t group = ::getpgrp();
    pid_ = ::fork();
    if (pid_ == 0) run_resume_monitor(status, parent, group, watchdog);
    ::close(status);
}

ResumeMonitor::~ResumeMonitor() {
    if (pid_ < 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
}

}  // namespace gavel::cli
