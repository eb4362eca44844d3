#pragma once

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

}  // namespace gavel::daemon
