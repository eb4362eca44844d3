#pragma once

#include <pthread.h>
#include <unistd.h>

#include <chrono>
#include <csignal>

namespace gavel::daemon {

inline sigset_t stop_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : {SIGTERM, SIGINT}) sigaddset(&signals, signal);
    return signals;
}

// Returns whether SIGTERM or SIGINT has arrived, and waits up to `timeout` for one. The signals
// must be blocked, and the timeout must be below one second. The signal remains pending, so that
// every caller sees it.
inline bool is_stop_requested(std::chrono::nanoseconds timeout = {}) {
    const sigset_t signals = stop_signals();
    const timespec time{.tv_sec = 0, .tv_nsec = timeout.count()};
    const int signal = sigtimedwait(&signals, nullptr, &time);
    return signal > 0 && std::raise(signal) == 0;
}

// A start blocks SIGTERM and SIGINT, but a check of the options does not.
inline bool are_stop_signals_blocked() {
    sigset_t blocked;
    return pthread_sigmask(SIG_BLOCK, nullptr, &blocked) == 0 &&
           sigismember(&blocked, SIGTERM) == 1;
}

// While this object exists, SIGTERM and SIGINT exit the process immediately. Loading a large state
// takes minutes, no client is served yet, and a data directory survives an exit at any time.
class ExitOnStopSignal {
public:
    ExitOnStopSignal() { set_enabled(true); }
    ~ExitOnStopSignal() { set_enabled(false); }
    ExitOnStopSignal(const ExitOnStopSignal&) = delete;
    ExitOnStopSignal& operator=(const ExitOnStopSignal&) = delete;

private:
    static void set_enabled(bool is_enabled) {
        const sigset_t signals = stop_signals();
        pthread_sigmask(SIG_BLOCK, &signals, nullptr);
        const auto handler = [](int) { ::_exit(0); };
        for (const int signal : {SIGTERM, SIGINT})
            std::signal(signal, is_enabled ? +handler : SIG_DFL);
        if (is_enabled) pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
    }
};

// In a container, gaveld is process 1. That process inherits orphans, and the kernel drops the
// signals for which it has no handler (pid_namespaces(7)).
inline void reap_orphans() {
    if (::getpid() == 1) std::signal(SIGCHLD, SIG_IGN);
}

// Makes SIGTERM and SIGINT terminate this process, as they would terminate any other.
inline void unblock_stop_signals() {
    const auto handler = [](int number) { ::_exit(128 + number); };
    for (const int signal : {SIGTERM, SIGINT})
        std::signal(signal, ::getpid() == 1 ? +handler : SIG_DFL);
    const sigset_t signals = stop_signals();
    pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

}  // namespace gavel::daemon
