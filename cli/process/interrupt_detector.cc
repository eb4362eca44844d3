#include "cli/process/interrupt_detector.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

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

}  // namespace gavel::cli
