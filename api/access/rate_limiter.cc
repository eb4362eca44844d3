#include "api/access/rate_limiter.h"

#include <algorithm>
#include <utility>

namespace gavel::api {

bool RateLimiter::try_acquire_request(statemachine::IdentityId identity, std::uint64_t rate,
                                      Time now) {
    constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
    const std::lock_guard lock(mutex_);
    if (now - swept_at_ > std::chrono::minutes(1)) {
        swept_at_ = now;
        std::erase_if(refilled_at_, [now](const auto& entry) { return entry.second < now; });
    }
    Time& refilled_at = refilled_at_[identity];
    const Time next = std::max(refilled_at, now) + second / static_cast<std::int64_t>(rate);
    if (next > now + second) return false;
    refilled_at = next;
    return true;
}

bool RateLimiter::record_token_use(statemachine::TokenId token, Time now) {
    const std::lock_guard lock(mutex_);
    if (recorded_tokens_.empty() || now - recorded_since_ >= use_precision) {
        recorded_tokens_.clear();
        recorded_since_ = now;
    }
    if (!recorded_tokens_.insert(token).second) return false;
    pending_uses_.push_back(token);
    return pending_uses_.size() == 1;
}

std::vector<statemachine::TokenId> RateLimiter::take_token_uses() {
    const std::lock_guard lock(mutex_);
    return std::exchange(pending_uses_, {});
}

void RateLimiter::expire_anonymous(Time now) {
    std::erase_if(anonymous_,
                  [now](const auto& entry) { return now - entry.second >= anonymous_retention; });
}

bool RateLimiter::record_anonymous(const std::string& address, Time now) {
    const std::lock_guard lock(mutex_);
    const auto known = anonymous_.find(address);
    if (known != anonymous_.end() && now - known->second < anonymous_retention) {
        known->second = now;
        return false;
    }
    expire_anonymous(now);
    return anonymous_.size() < anonymous_max && anonymous_.emplace(address, now).second;
}

std::vector<std::string> RateLimiter::anonymous_addresses(Time now) {
    const std::lock_guard lock(mutex_);
    expire_anonymous(now);
    std::vector<std::string> addresses;
    addresses.reserve(anonymous_.size());
    for (const auto& [address, when] : anonymous_) addresses.push_back(address);
    return addresses;
}

}  // namespace gavel::api
