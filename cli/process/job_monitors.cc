#include "cli/process/job_monitors.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <string>
#include <string_view>

namespace gavel::cli {
namespace {

constexpr int exit_saw_interrupt = 1;
constexpr int forwarding_signal = SIGURG;  // Other programs ignore this signal.

// Runs after fork() in a program with threads, so it allocates nothing. The request to exit is a
// real-time signal, because that is delivered after a pending SIGINT.
[[noreturn]] void run_interrupt_detector(pid_t parent, const sigset_t& all) {
    ::prctl(PR_SET_NAME, "key-witness");
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::closefrom(0);
    bool was_typed = false;
    pid_t interrupter = -1;
    pid_t forwarder = -2;
    for (siginfo_t info{}; ::getppid() == parent && ::sigwaitinfo(&all, &info) != SIGRTMIN;) {
        if (info.si_signo == SIGINT) interrupter = info.si_pid;
        if (info.si_signo == forwarding_signal) forwarder = info.si_pid;
        was_typed = was_typed || interrupter == forwarder ||
                    (info.si_signo == SIGINT && info.si_code == SI_KERNEL);
    }
    ::_exit(was_typed ? exit_saw_interrupt : 0);
}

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
[[noreturn]] void run_resume_monitor(int status, pid_t parent, pid_t group, const Warden& warden) {
    ::setpgid(0, 0);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    // SIGCONT is repeated, because it may arrive before the parent has stopped.
    while (::getppid() == parent) {
        ::poll(nullptr, 0, resume_poll_interval_ms);
        if (!is_process_stopped(status) && !warden.has_killed())
            ::kill(group > 1 ? -group : parent, SIGCONT);
    }
    ::_exit(0);
}

}  // namespace

pid_t start_interrupt_detector(pid_t group) {
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t parent = ::getpid();
    const pid_t detector = ::fork();
    if (detector == 0) run_interrupt_detector(parent, all);
    if (detector > 0) ::setpgid(detector, group);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return detector;
}

bool stop_interrupt_detector(pid_t detector) {
    if (detector <= 0) return false;
    ::kill(detector, SIGRTMIN);
    // The detector exits inside the group, so that the kernel wakes any stopped process left there.
    int status = 0;
    do {
        ::kill(detector, SIGCONT);
    } while (::waitpid(detector, &status, WUNTRACED) == detector && WIFSTOPPED(status));
    return WIFEXITED(status) && WEXITSTATUS(status) == exit_saw_interrupt;
}

void forward_interrupt() {
    ::kill(0, forwarding_signal);
    ::kill(0, SIGINT);
}

ResumeMonitor::ResumeMonitor(pid_t command, const Warden& warden) {
    const std::string file = "/proc/" + std::to_string(command) + "/stat";
    const int status = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (status < 0) return;
    const pid_t parent = ::getpid();
    const pid_t group = ::getpgrp();
    pid_ = ::fork();
    if (pid_ == 0) run_resume_monitor(status, parent, group, warden);
    ::close(status);
}

ResumeMonitor::~ResumeMonitor() {
    if (pid_ < 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
}

}  // namespace gavel::cli
