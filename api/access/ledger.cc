#include "api/access/ledger.h"

#include <algorithm>
#include <utility>

namespace gavel::api {

bool Ledger::takes_request(const statemachine::Identity& identity, Time now) {
    constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
    const std::lock_guard lock(mutex_);
    if (now - swept_at_ > std::chrono::minutes(1)) {
        swept_at_ = now;
        std::erase_if(paid_until_, [now](const auto& entry) { return entry.second < now; });
    }
    Time& paid = paid_until_[identity.id];
    const Time then =
        std::max(paid, now) + second / static_cast<std::int64_t>(identity.allowance.rate);
    if (then > now + second) return false;
    paid = then;
    return true;
}

std::shared_ptr<void> Ledger::take_stream(const statemachine::Identity& identity) {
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

bool Ledger::note_use(statemachine::TokenId token, Time now) {
    const std::lock_guard lock(mutex_);
    if (noted_.empty() || now - noted_since_ >= use_precision) {
        noted_.clear();
        noted_since_ = now;
    }
    if (!noted_.insert(token).second) return false;
    uses_.push_back(token);
    return uses_.size() == 1;
}

std::vector<statemachine::TokenId> Ledger::take_uses() {
    const std::lock_guard lock(mutex_);
    return std::exchange(uses_, {});
}

void Ledger::forget_anonymous(Time now) {
    std::erase_if(anonymous_,
                  [now](const auto& one) { return now - one.second >= anonymous_memory; });
}

bool Ledger::note_anonymous(const std::string& address, Time now) {
    const std::lock_guard lock(mutex_);
    const auto known = anonymous_.find(address);
    if (known != anonymous_.end() && now - known->second < anonymous_memory) {
        known->second = now;
        return false;
    }
    forget_anonymous(now);
    return anonymous_.size() < anonymous_max && anonymous_.emplace(address, now).second;
}

std::vector<std::string> Ledger::anonymous_addresses(Time now) {
    const std::lock_guard lock(mutex_);
    forget_anonymous(now);
    std::vector<std::string> addresses;
    addresses.reserve(anonymous_.size());
    for (const auto& [address, when] : anonymous_) addresses.push_back(address);
    return addresses;
}

}  // namespace gavel::api
