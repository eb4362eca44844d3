#include "statemachine/legacy/idempotency.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/invariant.h"

namespace gavel::statemachine {

namespace {

constexpr int expired_per_command_max = 8;

// Whoever is refused these cannot make room, or give up what others wait for.
struct Frees {
    bool operator()(const DeleteKey&) const { return true; }
    bool operator()(const DeletePrefix&) const { return true; }
    bool operator()(const ReleaseLock&) const { return true; }
    bool operator()(const LeaveQueue&) const { return true; }
    bool operator()(const EndLockDelay&) const { return true; }
    bool operator()(const EndKeyDelays&) const { return true; }
    bool operator()(const EndSession&) const { return true; }
    bool operator()(const SetQuota& command) const { return !command.bounds.any(); }
    bool operator()(const SetSchema& command) const { return command.text.empty(); }
    bool operator()(const ChangeAccess&) const { return true; }
    bool operator()(const ErasePast&) const { return true; }
    // This includes every command from level 8 on, which never reaches this table.
    bool operator()(const auto&) const { return false; }
};

}  // namespace

void Idempotency::expire(Step& step) {
    for (int i = 0; i < expired_per_command_max && !by_age_.empty(); ++i) {
        const auto at = by_age_.begin()->second;
        if (!is_over(*at->second.record, step.age_clock)) return;
        forget(step, at);
    }
}

std::size_t Idempotency::count_of(IdentityId owner) const {
    if (owner == anonymous_id) return records_.size() - owned_;
    const auto own = by_owner_.find(owner);
    return own == by_owner_.end() ? 0 : own->second.size();
}

std::size_t Idempotency::young_count(TimeMs now) const {
    std::size_t young = records_.size();
    for (const auto& [revision, at] : by_age_) {
        if (!is_over(*at->second.record, now)) break;
        --young;
    }
    return young;
}

std::optional<TimeMs> Idempotency::next_early_expiry() const {
    if (records_.size() <= limits_.idempotency_keys / 2) return std::nullopt;
    const TimeMs expires_at = by_age_.begin()->second->second.record->expires_at;
    return expires_at - limits_.idempotency_ms + limits_.idempotency_least_ms;
}

void Idempotency::forget(Step& step, Records::iterator at) {
    leave(*at->second.record);
    step.rows.erase(idempotency_row(at->first.second, at->first.first), at->second.measure);
    records_.erase(at);
}

void Idempotency::enter(Records::iterator at, Revision revision) {
    by_age_.emplace_hint(by_age_.end(), revision, at);
    const IdentityId owner = at->first.first;
    if (owner == anonymous_id) return;
    by_owner_[owner].insert(revision);
    ++owned_;
}

void Idempotency::leave(const IdempotencyRecord& record) {
    by_age_.erase(record.revision);
    if (record.owner == anonymous_id) return;
    const auto own = by_owner_.find(record.owner);
    own->second.erase(record.revision);
    if (own->second.empty()) by_owner_.erase(own);
    --owned_;
}

bool Idempotency::is_over(const IdempotencyRecord& record, TimeMs now) const {
    if (record.expires_at <= now) return true;
    const TimeMs recorded_at = record.expires_at - limits_.idempotency_ms;
    return records_.size() > limits_.idempotency_keys / 2 &&
           recorded_at + limits_.idempotency_least_ms <= now;
}

Ptr<IdempotencyRecord> Idempotency::find(const Name& name, TimeMs now) const {
    const auto at = records_.find(name);
    if (at == records_.end() || at->second.record->expires_at <= now) return nullptr;
    return at->second.record;
}

Ptr<IdempotencyRecord> Idempotency::find(const Step& step, const IdempotencyKey& key) const {
    auto own = find({step.owner(), key.key}, step.age_clock);
    if (own != nullptr || step.owner() == anonymous_id) return own;
    auto before = find({anonymous_id, key.key}, step.age_clock);
    return before != nullptr && before->fingerprint == key.fingerprint ? before : nullptr;
}

admission::Decision Idempotency::admit(Step& step, std::string_view key, const Command& command,
                                       const admission::Terms& terms) {
    using What = LimitReached::What;
    if (records_.contains(Name{step.owner(), key})) return admission::Record{};
    if (const std::uint64_t own_max = step.allowance().idempotency_keys; own_max != 0) {
        if (!has_own_room(step, terms.doubles_allowance ? 2 * own_max : own_max)) {
            if (terms.is_idempotent) return admission::SkipRecord{};
            return admission::Refuse{LimitReached{What::own_idempotency_keys}};
        }
    }
    const std::size_t room =
        std::visit(Frees{}, command) ? limits_.idempotency_keys : most(limits_);
    if (records_.size() < room) return admission::Record{};
    // Or one identity could keep all from letting go, and the operator from shutting it out.
    if (step.identity != nullptr && terms.is_idempotent) return admission::SkipRecord{};
    return admission::Refuse{LimitReached{What::idempotency_keys}};
}

bool Idempotency::has_own_room(Step& step, std::uint64_t most) {
    const bool is_anonymous = step.owner() == anonymous_id;
    const auto own = by_owner_.find(step.owner());
    if (!is_anonymous && own == by_owner_.end()) return true;
    if ((is_anonymous ? records_.size() - owned_ : own->second.size()) < most) return true;
    const auto oldest =
        is_anonymous ? std::ranges::find_if(by_age_,
                                            [](const auto& entry) {
                                                return entry.second->first.first == anonymous_id;
                                            })
                     : by_age_.find(*own->second.begin());
    const TimeMs recorded_at = oldest->second->second.record->expires_at - limits_.idempotency_ms;
    if (recorded_at + limits_.idempotency_least_ms > step.age_clock) return false;
    forget(step, oldest->second);
    return true;
}

void Idempotency::record(Step& step, const IdempotencyKey& key, Outcome outcome) {
    const auto at = records_.try_emplace({step.owner(), key.key}).first;
    Entry& entry = at->second;
    if (entry.record) leave(*entry.record);
    enter(at, step.revision);
    store(step, entry,
          {.key = key.key,
           .fingerprint = key.fingerprint,
           .revision = step.revision,
           .expires_at = step.age_clock + limits_.idempotency_ms,
           .outcome = std::move(outcome),
           .owner = step.owner()});
}

void Idempotency::settle(Step& step, const SettledWait& wait) {
    const auto at = records_.find(Name{wait.waiter->identity, wait.waiter->idempotency_key});
    if (at == records_.end()) return;
    // A wait can outlive its key, which may then be used again for something else.
    if (at->second.record->revision != wait.waiter->attempt) return;
    IdempotencyRecord record = *at->second.record;
    record.outcome = wait.outcome;
    store(step, at->second, std::move(record));
}

void Idempotency::store(Step& step, Entry& entry, IdempotencyRecord record) {
    RowKey row = idempotency_row(record.key, record.owner);
    entry.record = std::make_shared<const IdempotencyRecord>(std::move(record));
    entry.measure = step.rows.put(std::move(row), entry.record, entry.measure);
}

void Idempotency::load(Ptr<IdempotencyRecord> record, RowMeasure measure) {
    const auto at = records_.try_emplace({record->owner, record->key}).first;
    enter(at, record->revision);
    at->second = {std::move(record), measure};
}

void Idempotency::append_rows(std::vector<Row>& rows) const {
    for (const auto& [name, entry] : records_) {
        rows.push_back({idempotency_row(name.second, name.first), entry.record});
    }
}

void Idempotency::check_invariants() const {
    invariant(records_.size() <= limits_.idempotency_keys, "there are no more keys than allowed");
    invariant(records_.size() == by_age_.size(), "each idempotency key has its turn to expire");
    std::size_t owned = 0;
    for (const auto& [revision, at] : by_age_) {
        invariant(at->second.record->revision == revision, "what expires is there");
        if (at->first.first != anonymous_id) ++owned;
    }
    invariant(owned == owned_, "the keys of identities are counted");
}

}  // namespace gavel::statemachine
