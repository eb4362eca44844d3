#include "cli/lock/key_witness.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

namespace gavel::cli {
namespace {

constexpr int saw_an_interrupt = 1;
constexpr int announcement = SIGURG;  // Other programs ignore this signal.

// Runs after fork() in a program with threads, so it allocates nothing. The request to exit is a
// real-time signal, because that is delivered after a pending SIGINT.
[[noreturn]] void bear_witness(pid_t parent, const sigset_t& all) {
    ::prctl(PR_SET_NAME, "key-witness");
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::closefrom(0);
    bool was_typed = false;
    pid_t interrupter = -1;
    pid_t announcer = -2;
    for (siginfo_t info{}; ::getppid() == parent && ::sigwaitinfo(&all, &info) != SIGRTMIN;) {
        if (info.si_signo == SIGINT) interrupter = info.si_pid;
        if (info.si_signo == announcement) announcer = info.si_pid;
        was_typed = was_typed || interrupter == announcer ||
                    (info.si_signo == SIGINT && info.si_code == SI_KERNEL);
    }
    ::_exit(was_typed ? saw_an_interrupt : 0);
}

}  // namespace

pid_t place_witness(pid_t group) {
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t parent = ::getpid();
    const pid_t witness = ::fork();
    if (witness == 0) bear_witness(parent, all);
    if (witness > 0) ::setpgid(witness, group);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return witness;
}

bool hear_witness(pid_t witness) {
    if (witness <= 0) return false;
    ::kill(witness, SIGRTMIN);
    // The detector exits inside the group, so that the kernel wakes any stopped process left there.
    int status = 0;
    do {
        ::kill(witness, SIGCONT);
    } while (::waitpid(witness, &status, WUNTRACED) == witness && WIFSTOPPED(status));
    return WIFEXITED(status) && WEXITSTATUS(status) == saw_an_interrupt;
}

void pass_key_on() {
    ::kill(0, announcement);
    ::kill(0, SIGINT);
}

}  // namespace gavel::cli
