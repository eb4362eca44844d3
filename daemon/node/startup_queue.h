#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace gavel::daemon {

// Holds the requests that arrive before the member can serve them: during a bootstrap, or while it
// installs a snapshot. Owned by RequestDispatcher and used only on the core thread.
class StartupQueue {
public:
    // It is called once, with the remaining timeout, or without one if it is rejected.
    using Request = std::function<void(std::optional<std::chrono::milliseconds>)>;
    static constexpr std::size_t requests_max = 256;  // Each may hold the largest value.
    static constexpr std::chrono::milliseconds wait_max{10'000};  // Also limits a long poll.

    void hold(std::chrono::milliseconds timeout, Request request) {
        if (held_.size() >= requests_max) return request(std::nullopt);
        const auto now = Clock::now();
        held_.emplace(now + std::min(timeout, wait_max), Held{now + timeout, std::move(request)});
    }

    // Rejects the requests that have waited too long, and releases the others if `is_open`.
    void release(bool is_open) {
        const auto now = Clock::now();
        while (!held_.empty() && (is_open || held_.begin()->first <= now)) {
            const auto next = held_.extract(held_.begin());
            const auto& [deadline, request] = next.mapped();
            const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - now);
            request(next.key() > now ? std::optional(left) : std::nullopt);
        }
    }

private:
    using Clock = std::chrono::steady_clock;
    struct Held {
        Clock::time_point deadline{};
        Request request{};
    };

    std::multimap<Clock::time_point, Held> held_;  // Ordered by the time of rejection.
};

}  // namespace gavel::daemon
