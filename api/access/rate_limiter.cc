#include "api/access/rate_limiter.h"

#include <algorithm>
#include <utility>

namespace gavel::api {

bool RateLimiter::try_acquire_request(const statemachine::Identity& identity, Time now) {
    constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
    const std::lock_guard lock(mutex_);
    if (now - swept_at_ > std::chrono::minutes(1)) {
        swept_at_ = now;
        std::erase_if(refilled_at_, [now](const auto& entry) { return entry.second < now; });
    }
    Time& refilled_at = refilled_at_[identity.id];
    const Time next =
        std::max(refilled_at, now) + second / static_cast<std::int64_t>(identity.allowance.rate);
    if (next > now + second) return false;
    refilled_at = next;
    return true;
}

std::shared_ptr<void> RateLimiter::try_acquire_stream(const statemachine::Identity& identity) {
    {
        const std::lock_guard lock(streams_->mutex);
        std::uint64_t& open = streams_->open[identity.id];
        if (identity.allowance.streams != 0 && open >= identity.allowance.streams) return nullptr;
        ++open;
    }
    return {streams_.get(), [streams = streams_, id = identity.id](void*) {
                const std::lock_guard lock(streams->mutex);
                if (--streams->open[id] == 0) streams->open.erase(id);
            }};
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
