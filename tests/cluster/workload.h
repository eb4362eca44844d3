#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <thread>
#include <vector>

namespace gavel::test {

// Runs clients concurrently with a test, each on its own thread. The destructor stops them, so a
// class must declare its Workload after everything that the clients use.
class Workload {
public:
    ~Workload() { stop(); }

    // Calls `client` with the numbers from 0 on. A client must return when it is done or when
    // stopping() is true.
    void start(std::size_t clients, const std::function<void(std::size_t)>& client) {
        for (std::size_t number = 0; number < clients; ++number)
            threads_.emplace_back(client, number);
    }
    bool stopping() const { return stopping_; }
    // Waits until all clients have returned.
    void stop() {
        stopping_ = true;
        threads_.clear();
    }

private:
    std::atomic<bool> stopping_{false};
    std::vector<std::jthread> threads_{};
};

}  // namespace gavel::test
