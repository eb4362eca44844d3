#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace gavel::daemon {

// Requests that came before the member could take any: while its cluster is founded, or while it
// takes over a state. Owned by the core thread.
class Lobby {
public:
    // Called once, with what is left of the request's time. None: it is turned away.
    using Request = std::function<void(std::optional<std::chrono::milliseconds>)>;
    static constexpr std::size_t requests_max = 256;  // Each may hold the largest value.
    static constexpr std::chrono::milliseconds patience{10'000};  // Also of a long poll.

    void hold(std::chrono::milliseconds timeout, Request request) {
        if (held_.size() >= requests_max) return request(std::nullopt);
        const auto now = Clock::now();
        held_.emplace(now + std::min(timeout, patience), Held{now + timeout, std::move(request)});
    }

    // Turns away those whose time is over, and lets in the others if `is_open`.
    void call_up(bool is_open) {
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

    std::multimap<Clock::time_point, Held> held_;  // By when they are turned away.
};

}  // namespace gavel::daemon
