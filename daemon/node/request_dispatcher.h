#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/gateway.h"
#include "core/policy/lifecycle.h"
#include "daemon/node/clients.h"
#include "daemon/node/disk_monitor.h"
#include "daemon/node/local_member.h"

namespace gavel::daemon {

// Holds the requests that arrive before the member can serve them: during a bootstrap or the
// automatic upgrade, or while it installs a snapshot. Owned by RequestDispatcher and used only on
// the core thread.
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

// Passes each client request to the Core, queues it while the member starts, or rejects it. The
// requests are those of core::Gateway. Owned by the node and used only on the core thread.
class RequestDispatcher {
public:
    RequestDispatcher(LocalMember& member, const core::Lifecycle& lifecycle,
                      const DiskMonitor& monitor, Clients& clients)
        : member_(member), lifecycle_(lifecycle), monitor_(monitor), clients_(clients) {}

    void submit(core::Submission&& submission, std::function<void(core::SubmitResult)> done);
    void read(const core::ReadOptions& options, core::Query query);
    void keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                    std::chrono::milliseconds timeout,
                    std::function<void(core::KeepAliveResult)> done);
    void leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds timeout,
                std::function<void(core::Leases)> done);
    void hand_over(core::HandOverWish wish, std::chrono::milliseconds timeout,
                   std::function<void(core::HandOverResult)> done);
    void begin_upgrade();

    // Dispatches the queued requests if the wait is over, and rejects those that have timed out.
    void release_queued() { queue_.release(startup_wait() == core::Lifecycle::Wait::none); }

    core::Lifecycle::Wait startup_wait() const;
    core::Failure rejection() const;

private:
    bool has_unserved_level() const;
    bool must_queue() const;

    LocalMember& member_;
    const core::Lifecycle& lifecycle_;
    const DiskMonitor& monitor_;
    Clients& clients_;
    StartupQueue queue_;
};

}  // namespace gavel::daemon
