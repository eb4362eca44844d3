#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

namespace gavel::api {

// Limits the concurrent TLS handshakes of one HTTP thread, because each takes 90 to 240 kB before
// its client is authenticated. Other connections wait in order and use no such memory. The Worker
// owns it, and it must outlive its permits.
class HandshakeLimiter {
public:
    using Permit = std::shared_ptr<void>;

    explicit HandshakeLimiter(std::size_t permits) : free_(permits) {}

    // Calls `start` now or later. The callback holds the permit until its handshake ends.
    void acquire(std::function<void(Permit)> start) {
        waiting_.push_back(std::move(start));
        grant_permits();
    }
    bool has_waiters() const { return !waiting_.empty(); }

private:
    void grant_permits() {
        // A callback whose client has disconnected returns its permit from within this loop.
        if (std::exchange(is_granting_, true)) return;
        while (free_ > 0 && !waiting_.empty()) {
            --free_;
            const auto start = std::move(waiting_.front());
            waiting_.pop_front();
            start(Permit(this, [](HandshakeLimiter* limiter) {
                ++limiter->free_;
                limiter->grant_permits();
            }));
        }
        is_granting_ = false;
    }

    std::size_t free_;
    std::deque<std::function<void(Permit)>> waiting_{};
    bool is_granting_{};
};

}  // namespace gavel::api
