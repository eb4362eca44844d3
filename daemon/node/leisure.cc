#include "daemon/node/leisure.h"

#include <algorithm>
#include <utility>

namespace gavel::daemon {

void Leisure::grant(bool is_granted) {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_granted_, is_granted) && !is_granted) ended_.notify_one();
}

void Leisure::rest_if_due() {
    const auto worked = Clock::now() - works_since_;
    if (worked < stint) return;
    std::unique_lock lock(mutex_);
    ended_.wait_for(lock, std::min(rest_per_work * worked, longest_rest_),
                    [this] { return !is_granted_; });
    begin();
}

}  // namespace gavel::daemon
