#include "cli/client/sign_in_cache.h"

#include <algorithm>
#include <utility>

namespace gavel::cli {

bool SignInCache::claim_exchange(const std::string& jwt, BootClock::time_point now) {
    constexpr BootClock::duration shortest_pause = std::chrono::milliseconds(100);
    constexpr BootClock::duration longest_pause = std::chrono::seconds(10);
    const std::lock_guard lock(mutex_);
    const bool has_changed = std::exchange(latest_jwt_, jwt) != jwt;
    if (!token_ || now >= expires_at_) return true;
    if (!has_changed && now < token_->renew_at) return false;
    // This applies if the exchange fails. It leaves time for several more before the expiry.
    token_->renew_at = now + std::clamp((expires_at_ - now) / 4, shortest_pause, longest_pause);
    return true;
}

void SignInCache::store(std::string secret, BootClock::time_point sent,
                        std::chrono::milliseconds lifetime) {
    const std::lock_guard lock(mutex_);
    expires_at_ = sent + lifetime;
    token_ = Token{.secret = std::move(secret), .renew_at = expires_at_ - lifetime / 3};
}

void SignInCache::discard(const std::string& secret) {
    const std::lock_guard lock(mutex_);
    if (token_ && token_->secret == secret) token_.reset();
}

std::optional<SignInCache::Token> SignInCache::current() const {
    const std::lock_guard lock(mutex_);
    return token_;
}

}  // namespace gavel::cli
