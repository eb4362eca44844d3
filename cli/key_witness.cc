#include "cli/key_witness.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

namespace gavel::cli {
namespace {

constexpr int saw_an_interrupt = 1;

// Runs after fork() in a program with threads, so it allocates nothing. The question is a real-time
// signal, for that comes behind an INT that waits.
[[noreturn]] void bear_witness(pid_t parent, const sigset_t& all) {
    ::prctl(PR_SET_NAME, "key-witness");
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::closefrom(0);
    for (siginfo_t info{}; ::getppid() == parent && ::sigwaitinfo(&all, &info) != SIGRTMIN;) {
        if (info.si_signo == SIGINT && info.si_pid != parent) ::_exit(saw_an_interrupt);
    }
    ::_exit(0);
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
    ::setpgid(witness, witness);  // What is left of the group may be stopped as a whole.
    ::kill(witness, SIGRTMIN);
    ::kill(witness, SIGCONT);
    int status = 0;
    return ::waitpid(witness, &status, 0) == witness && WIFEXITED(status) &&
           WEXITSTATUS(status) == saw_an_interrupt;
}

}  // namespace gavel::cli
