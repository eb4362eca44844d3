#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

namespace gavel::api {

// Bounds the handshakes that are under way on one HTTP thread, because each takes 90 to 240 kB
// before anything is known of its client. The others wait in order, and take nothing. It outlives
// its places.
class HandshakeLine {
public:
    using Place = std::shared_ptr<void>;

    explicit HandshakeLine(std::size_t places) : free_(places) {}

    // `begin` is called now or later, and keeps the place for as long as its handshake takes.
    void enter(std::function<void(Place)> begin) {
        waiting_.push_back(std::move(begin));
        let_in();
    }
    bool is_crowded() const { return !waiting_.empty(); }

private:
    void let_in() {
        // One whose client has gone gives its place back from within this loop.
        if (std::exchange(lets_in_, true)) return;
        while (free_ > 0 && !waiting_.empty()) {
            --free_;
            const auto begin = std::move(waiting_.front());
            waiting_.pop_front();
            begin(Place(this, [](HandshakeLine* line) {
                ++line->free_;
                line->let_in();
            }));
        }
        lets_in_ = false;
    }

    std::size_t free_;
    std::deque<std::function<void(Place)>> waiting_{};
    bool lets_in_{};
};

}  // namespace gavel::api
