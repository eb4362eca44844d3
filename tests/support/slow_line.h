#pragma once

#include <atomic>
#include <chrono>
#include <thread>

namespace gavel::test {

// Forwards connections from one port of loopback to another, on a thread of its own. Bytes arrive
// late by the delay, however many they are, as over a long and wide line.
class SlowLine {
public:
    SlowLine(int from_port, int to_port);

    void set_delay(std::chrono::milliseconds delay) { delay_ = delay; }

private:
    std::atomic<std::chrono::milliseconds> delay_{};
    std::jthread thread_{};
};

}  // namespace gavel::test
