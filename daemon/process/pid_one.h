#pragma once

#include <unistd.h>

#include <csignal>

// In a container gaveld is process 1. Orphans fall to that process, and the kernel drops the
// signals for which it has no handler (pid_namespaces(7)).
namespace gavel::daemon {

inline void reap_orphans() {
    if (::getpid() == 1) std::signal(SIGCHLD, SIG_IGN);
}

// From now on the signal ends the process as it would end any other.
inline void die_by(int signal) {
    const auto end = [](int number) { ::_exit(128 + number); };
    std::signal(signal, ::getpid() == 1 ? +end : SIG_DFL);
}

}  // namespace gavel::daemon
