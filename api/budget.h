#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

namespace gavel::api {

// Bytes that all HTTP threads together hold for their clients. What is small counts for nothing and
// is never refused: the number of connections bounds it. What is modest may take as much again as
// the budget, so that the largest are refused first.
class Budget {
public:
    static constexpr std::size_t small_bytes = 16U << 10U;
    static constexpr std::size_t modest_bytes = 256U << 10U;
    using Share = std::shared_ptr<void>;  // Its bytes count until the last copy goes.

    explicit Budget(std::size_t bytes_max) : max_(bytes_max) {}

    bool has_room_for(std::size_t bytes) const {
        return bytes <= small_bytes || !(bytes <= modest_bytes ? is_overdrawn() : is_spent());
    }
    bool is_spent() const { return held() >= max_; }
    bool is_overdrawn() const { return held() >= 2 * max_; }
    std::size_t held() const { return *held_; }

    // With or without room. Null for what is small.
    Share take(std::size_t bytes) {
        if (bytes <= small_bytes) return nullptr;
        *held_ += bytes;
        return {held_.get(), [held = held_, bytes](void*) { *held -= bytes; }};
    }
    // The text counts once, however many share it.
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
