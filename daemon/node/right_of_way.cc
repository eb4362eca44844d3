#include "daemon/node/right_of_way.h"

#include <utility>

namespace gavel::daemon {

void RightOfWay::claim(bool long_command_follows) {
    if (!long_command_follows && !is_claimed_) return;
    const auto now = Clock::now();
    if (const auto began = std::exchange(command_began_, std::nullopt))
        claimed_until_ = now + (now - *began);
    if (long_command_follows) command_began_ = now;
    const std::lock_guard lock(mutex_);
    is_claimed_ = long_command_follows || now < claimed_until_;
    if (!is_claimed_) freed_.notify_one();
}

void RightOfWay::pause() {
    const auto began = Clock::now();
    if (began < works_until_) return;
    std::unique_lock lock(mutex_);
    freed_.wait_until(lock, began + longest_pause_, [this] { return !is_claimed_; });
    const auto ended = Clock::now();
    works_until_ = ended + (ended - began);
}

}  // namespace gavel::daemon
