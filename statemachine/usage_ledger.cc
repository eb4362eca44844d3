#include "statemachine/usage_ledger.h"

#include <array>

#include "base/invariant.h"

namespace gavel::statemachine {
namespace {

constexpr std::array ledger_counters{&IdentityUsage::sessions, &IdentityUsage::locks,
                                     &IdentityUsage::waits, &IdentityUsage::lock_bytes,
                                     &IdentityUsage::lock_delays};

}  // namespace

IdentityUsage hold_amount(std::uint64_t bytes, DurationMs lock_delay) {
    return {.locks = 1, .lock_bytes = bytes, .lock_delays = lock_delay > 0 ? 1U : 0U};
}

IdentityUsage wait_amount(std::uint64_t bytes, DurationMs lock_delay) {
    return {.waits = 1, .lock_bytes = bytes, .lock_delays = lock_delay > 0 ? 1U : 0U};
}

Charge charge_of(const Session& session) { return {session.owner, session_amount(session)}; }

Charge charge_of(const Session& session, const Holder& holder) {
    return {session.owner,
            hold_amount(holder.lock.size() + holder.details.metadata.size(), session.lock_delay)};
}

Charge charge_of(const Session& session, const Waiter& waiter) {
    return {waiter.identity,
            wait_amount(waiter.lock.size() + waiter.details.metadata.size(), session.lock_delay)};
}

Charge charge_of(const Session& session, const KeyValue& held_key) {
    return {session.owner, hold_amount(held_key.key.size(), session.lock_delay)};
}

Charge charge_of(const Lock& lock) {
    if (lock.delay == 0) return {};
    return {lock.delay_owner, {.lock_bytes = lock.name.size(), .lock_delays = 1}};
}

Charge charge_of(const KeyDelay& delay) {
    return {delay.owner, {.lock_bytes = delay.key.size(), .lock_delays = 1}};
}

IdentityUsage& operator+=(IdentityUsage& sum, const IdentityUsage& more) {
    for (const auto counter : ledger_counters) sum.*counter += more.*counter;
    return sum;
}

std::optional<LimitReached> exceeded_limit(const Allowance& allowance, const IdentityUsage& used,
                                           const IdentityUsage& more) {
    using What = LimitReached::What;
    const auto exceeds = [](std::uint64_t limit, std::uint64_t present, std::uint64_t added) {
        return limit != 0 && added != 0 && present + added > limit;
    };
    if (exceeds(allowance.sessions, used.sessions, more.sessions))
        return LimitReached{What::own_sessions};
    if (exceeds(allowance.waits, used.waits, more.waits)) return LimitReached{What::own_waits};
    // A wait counts as a lock, because a grant cannot be refused.
    if (exceeds(allowance.locks, used.locks + used.waits, more.locks + more.waits))
        return LimitReached{What::own_locks};
    if (exceeds(allowance.lock_delays, used.lock_delays, more.lock_delays))
        return LimitReached{What::own_lock_delays};
    if (exceeds(allowance.lock_bytes, used.lock_bytes, more.lock_bytes))
        return LimitReached{What::own_lock_bytes};
    return std::nullopt;
}

void UsageLedger::add(const Charge& charge) {
    (charge.identity == anonymous_id ? anonymous_ : identities_[charge.identity]) += charge.amount;
}

void UsageLedger::remove(const Charge& charge) {
    const bool is_anonymous = charge.identity == anonymous_id;
    IdentityUsage& used = is_anonymous ? anonymous_ : identities_[charge.identity];
    for (const auto counter : ledger_counters) {
        invariant(used.*counter >= charge.amount.*counter, "only a counted charge is removed");
        used.*counter -= charge.amount.*counter;
    }
    if (!is_anonymous && used == IdentityUsage{}) identities_.erase(charge.identity);
}

IdentityUsage UsageLedger::of(IdentityId identity) const {
    if (identity == anonymous_id) return anonymous_;
    const auto found = identities_.find(identity);
    return found == identities_.end() ? IdentityUsage{} : found->second;
}

IdentityUsage UsageLedger::of(IdentityId caller, IdentityId owner) const {
    IdentityUsage used = of(caller);
    if (owner == caller) return used;
    const IdentityUsage shared = of(owner);
    return used += {.locks = shared.locks,
                    .lock_bytes = shared.lock_bytes,
                    .lock_delays = shared.lock_delays};
}

}  // namespace gavel::statemachine
