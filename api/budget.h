#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

namespace gavel::api {

// Limits the memory that all HTTP threads together hold for their clients. The server owns it, and
// any thread may use it. Small amounts are neither counted nor rejected, because the number of
// connections bounds them. Medium amounts may use twice the budget, so that the largest are
// rejected first.
class Budget {
public:
    static constexpr std::size_t small_bytes = 16U << 10U;
    static constexpr std::size_t medium_bytes = 256U << 10U;
    using Share = std::shared_ptr<void>;  // Its bytes count until the last copy is destroyed.

    explicit Budget(std::size_t bytes_max) : max_(bytes_max) {}

    bool has_room_for(std::size_t bytes) const {
        return bytes <= small_bytes || !(bytes <= medium_bytes ? is_overdrawn() : is_spent());
    }
    bool is_spent() const { return held() >= max_; }
    bool is_overdrawn() const { return held() >= 2 * max_; }
    std::size_t held() const { return *held_; }

    // Counts the bytes even if they exceed the budget. It returns null for a small amount.
    Share take(std::size_t bytes) {
        if (bytes <= small_bytes) return nullptr;
        *held_ += bytes;
        return {held_.get(), [held = held_, bytes](void*) { *held -= bytes; }};
    }
    // Counts the text once, however many responses share it.
    std::shared_ptr<const std::string> hold(std::string text) {
        Share share = take(text.size());
        const auto both =
            std::make_shared<std::pair<std::string, Share>>(std::move(text), std::move(share));
        return {both, &both->first};
    }

private:
    std::size_t max_;
    // A share may outlive the server in a late callback.
    std::shared_ptr<std::atomic<std::size_t>> held_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace gavel::api
