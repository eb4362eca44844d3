#pragma once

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

    void hold(std::chrono::milliseconds timeout, Request request) {
        if (held_.size() >= requests_max) return request(std::nullopt);
        held_.emplace(Clock::now() + timeout, std::move(request));
    }

    // Turns away those whose time is over, and lets in the others if `is_open`.
    void call_up(bool is_open) {
        const auto now = Clock::now();
        while (!held_.empty() && (is_open || held_.begin()->first <= now)) {
            const auto next = held_.extract(held_.begin());
            const auto left = std::chrono::ceil<std::chrono::milliseconds>(next.key() - now);
            next.mapped()(left.count() > 0 ? std::optional(left) : std::nullopt);
        }
    }

private:
    using Clock = std::chrono::steady_clock;

    std::multimap<Clock::time_point, Request> held_;  // By deadline.
};

}  // namespace gavel::daemon
