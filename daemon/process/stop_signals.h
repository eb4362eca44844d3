#pragma once

#include <pthread.h>
#include <unistd.h>

#include <chrono>
#include <csignal>

namespace gavel::daemon {

// Waits so long, less than a second, for SIGTERM or SIGINT, which are blocked. True: one has come.
// It stays pending, so that each caller sees it.
inline bool is_asked_to_stop(std::chrono::nanoseconds patience = {}) {
    sigset_t ends;
    sigemptyset(&ends);
    for (const int signal : {SIGTERM, SIGINT}) sigaddset(&ends, signal);
    const timespec time{.tv_sec = 0, .tv_nsec = patience.count()};
    const int signal = sigtimedwait(&ends, nullptr, &time);
    return signal > 0 && std::raise(signal) == 0;
}

// A start blocks SIGTERM and SIGINT, and a check of the options does not.
inline bool are_stops_blocked() {
    sigset_t blocked;
    return pthread_sigmask(SIG_BLOCK, nullptr, &blocked) == 0 &&
           sigismember(&blocked, SIGTERM) == 1;
}

// While it lives, SIGTERM and SIGINT end the process at once. Reading a large state takes minutes,
// nobody is served yet, and a directory is sound whenever its process ends.
class StopAtOnce {
public:
    StopAtOnce() { heed(true); }
    ~StopAtOnce() { heed(false); }
    StopAtOnce(const StopAtOnce&) = delete;
    StopAtOnce& operator=(const StopAtOnce&) = delete;

private:
    static void heed(bool heeded) {
        sigset_t ends;
        sigemptyset(&ends);
        for (const int signal : {SIGTERM, SIGINT}) sigaddset(&ends, signal);
        pthread_sigmask(SIG_BLOCK, &ends, nullptr);
        const auto end = [](int) { ::_exit(0); };
        for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, heeded ? +end : SIG_DFL);
        if (heeded) pthread_sigmask(SIG_UNBLOCK, &ends, nullptr);
    }
};

}  // namespace gavel::daemon
