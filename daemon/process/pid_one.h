#pragma once

#include <unistd.h>

#include <csignal>

// In a container, gaveld is process 1. That process inherits orphans, and the kernel drops the
// signals for which it has no handler (pid_namespaces(7)).
namespace gavel::daemon {

inline void reap_orphans() {
    if (::getpid() == 1) std::signal(SIGCHLD, SIG_IGN);
}

// Makes the signal terminate this process, as it would terminate any other.
inline void exit_on_signal(int signal) {
    const auto handler = [](int number) { ::_exit(128 + number); };
    std::signal(signal, ::getpid() == 1 ? +handler : SIG_DFL);
}

}  // namespace gavel::daemon
