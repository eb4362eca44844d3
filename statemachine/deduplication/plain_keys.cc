#include "statemachine/deduplication/plain_keys.h"

namespace gavel::statemachine {
namespace {

// The leader's own commands remove more, so that an idle cluster empties a full table in minutes.
constexpr std::size_t keys_expired_by_a_client = 8;
constexpr std::size_t keys_expired_by_the_leader = 1'024;
// Together these take more space than any one record.
constexpr std::size_t keys_given_up_max = 64;
// While storage is low, all reserves together must fit into what is left of the state's share.
constexpr std::uint64_t low_storage_reserve_divisor = 16;

}  // namespace

void PlainKeys::expire(Step& step) {
    const auto removals_max =
        step.member == 0 ? keys_expired_by_the_leader : keys_expired_by_a_client;
    for (std::size_t removed = 0; removed < removals_max; ++removed) {
        const auto oldest = records_.oldest();
        const DurationMs retention =
            has_many() ? limits_.idempotency_least_ms : limits_.idempotency_ms;
        if (!oldest || step.age_clock - oldest->at < retention) return;
        records_.erase(step, oldest->revision);
    }
}

std::optional<TimeMs> PlainKeys::next_early_expiry() const {
    const auto oldest = records_.oldest();
    if (!oldest || !has_many()) return std::nullopt;
    return oldest->at + limits_.idempotency_least_ms;
}

admission::Decision PlainKeys::admit(Step& step, const IdempotencyKey& key,
                                     const admission::Terms& terms) {
    if (const auto first = find_first_use(step, key)) {
        return admission::Repeat{first->fingerprint, first->revision, first->outcome};
    }
    if (!fits_allowance(step, terms)) {
        if (terms.is_idempotent) return admission::SkipRecord{};
        return admission::Refuse{LimitReached{LimitReached::What::own_idempotency_keys}};
    }
    // The table stops growing before the state has its share of memory or disk space, because
    // sessions and locks are rejected from then on.
    const bool lacks_storage =
        (key.storage_is_low || step.spares_room) && records_.size() >= limits_.idempotency_keys;
    const std::uint64_t extra_bytes = step.reserve(limits_) * WriteRecords::record_bytes;
    if (!lacks_storage && shared_bytes() < limits_.idempotency_bytes + extra_bytes) {
        return admission::Record{};
    }

    const KeyPool reserve = terms.reserve;
    const std::uint64_t reserve_bytes =
        limits_.idempotency_reserve_bytes / (lacks_storage ? low_storage_reserve_divisor : 1) +
        extra_bytes;
    if (reserve != KeyPool::shared && records_.bytes(reserve) < reserve_bytes) {
        return admission::Record{reserve};
    }
    // At worst a repeat opens a second session. No client keeps that alive, so it expires.
    if (reserve == KeyPool::locks || terms.is_idempotent) return admission::SkipRecord{};
    return admission::Refuse{LimitReached{LimitReached::What::idempotency_keys}};
}

// Also removes the key if it has expired, so that it can be recorded again.
std::optional<WriteRecord> PlainKeys::find_first_use(Step& step, const IdempotencyKey& key) {
    const auto is_live = [&](const WriteRecord& record) {
        return step.age_clock - record.at < limits_.idempotency_ms;
    };
    if (auto own = records_.find(write_name(step.owner(), key.key))) {
        if (is_live(*own)) return own;
        records_.erase(step, own->revision);
    }
    if (step.owner() == anonymous_id) return std::nullopt;
    // The client may have sent its first attempt before it had a token.
    auto earlier = records_.find(write_name(anonymous_id, key.key));
    if (earlier && is_live(*earlier) && earlier->fingerprint == key.fingerprint) return earlier;
    return std::nullopt;
}

bool PlainKeys::fits_allowance(Step& step, const admission::Terms& terms) {
    const std::uint64_t allowed = step.allowance().idempotency_keys;
    if (allowed == 0) return true;
    for (std::size_t given_up = 0; given_up < keys_given_up_max; ++given_up) {
        if (keys_of(step.owner()) / (terms.doubles_allowance ? 2 : 1) < allowed) break;
        const auto oldest = records_.oldest_of(step.owner());
        if (!oldest || step.age_clock - oldest->at < limits_.idempotency_least_ms) return false;
        records_.erase(step, oldest->revision);
    }
    return true;
}

std::uint64_t PlainKeys::keys_of(IdentityId owner) const {
    return (records_.bytes_of(owner) + WriteRecords::record_bytes - 1) / WriteRecords::record_bytes;
}

void PlainKeys::record(Step& step, const IdempotencyKey& key, KeyPool pool,
                       const Outcome& outcome) {
    records_.put(step, {.name = write_name(step.owner(), key.key),
                        .fingerprint = key.fingerprint,
                        .revision = step.revision,
                        .at = step.age_clock,
                        .pool = pool,
                        .outcome = outcome});
}

}  // namespace gavel::statemachine
