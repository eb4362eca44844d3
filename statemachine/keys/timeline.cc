#include "statemachine/keys/timeline.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "statemachine/legacy/level_1.h"
#include "statemachine/trees/tree_size.h"

namespace gavel::statemachine {

namespace {

// Of names, by one list. Many of them may be of keys that were not there then.
constexpr std::size_t looked_at_max = 10'000;

// Each name holds a copy of its key. Small pieces stay in the cache, and reuse the same memory.
constexpr std::size_t planned_at_once = 128;

// What an event takes in the history beside its texts: a roll back is one change of it.
constexpr std::uint64_t restored_overhead_bytes = 128;

RollBackRefused refusal(RollBackRefused::Reason reason, std::string_view key = {},
                        Revision oldest = 0) {
    return {.reason = reason, .key = std::string(key), .oldest = oldest};
}

std::uint64_t restored_footprint(const RollBackPlan::Change& change, const RollBack& command) {
    const std::uint64_t words =
        restored_overhead_bytes + command.author.size() + command.reason.size();
    if (!change.past) return words + change.present->key.size();
    return words + change.past->key.size() + change.past->value.size() +
           change.past->content_type.size();
}

bool is_same(const Ptr<KeyValue>& one, const Ptr<KeyValue>& other) {
    if (!one || !other) return one == other;
    return one->value == other->value && one->content_type == other->content_type &&
           one->marks.flags == other->marks.flags;
}

// A key that is held counts, too: it could come back only without its holder.
bool is_ephemeral(const Ptr<KeyValue>& value) {
    return value && (is_temporary(*value) || value->tied_to() != 0);
}

// Of the last change that a roll back could undo; 0: there is no such key.
Revision lasting_revision(const Ptr<KeyValue>& value) {
    return value && !is_ephemeral(value) ? value->modified : 0;
}

// Returns at most `limit` of the values whose keys are after `after`.
Tags::Values tagged_after(Tags::Values values, std::string_view after, std::size_t limit) {
    const auto is_passed = [after](const Ptr<KeyValue>& value) { return value->key <= after; };
    const Tags::Values rest(std::ranges::partition_point(values, is_passed), values.end());
    return rest.first(std::min(limit, rest.size()));
}

}  // namespace

KeyAt Timeline::at(std::string_view key, Revision revision) const {
    return at(name(key), revision);
}

KeyAt Timeline::at(const Name& one, Revision revision, FormatLevel level) const {
    if (one.present && one.present->modified <= revision) return {one.present, true};
    if (const auto tagged = tags_.values_at(one.key, revision)) {
        const bool existed = !tagged->empty() && tagged->front()->key == one.key;
        return {existed ? tagged->front() : nullptr, true};
    }
    if (const auto version = history_->version_at(one.key, revision)) {
        const auto* put = std::get_if<Ptr<KeyValue>>(&*version);
        return {put != nullptr ? *put : nullptr, true};
    }
    if (revision >= known_from(one)) return {.known = true};
    // Even if a key's first values are gone, the later ones show when it was created.
    const Ptr<KeyValue> oldest = level >= one_holder_level ? oldest_value(one) : nullptr;
    return {.known = oldest && revision < oldest->created && revision >= absent_from(*oldest)};
}

Revision Timeline::known_from(const Name& one) const {
    const KeyRecord oldest = history_->oldest_version(one.key).value_or(one.present);
    const auto* put = std::get_if<Ptr<KeyValue>>(&oldest);
    if (put == nullptr) return revision_of(oldest);
    if (*put == nullptr) return history_->key_floor(one.key, false);
    const KeyValue& value = **put;
    return value.created != value.modified ? value.modified : absent_from(value);
}

Ptr<KeyValue> Timeline::oldest_value(const Name& one) const {
    const KeyRecord oldest = history_->oldest_version(one.key).value_or(one.present);
    const auto* put = std::get_if<Ptr<KeyValue>>(&oldest);
    return put != nullptr ? *put : nullptr;
}

Revision Timeline::absent_from(const KeyValue& value) const {
    if (value.deleted_before != 0) return value.deleted_before;
    return std::min(history_->key_floor(value.key, false), value.created);
}

KeysAt Timeline::list(std::string_view prefix, std::string_view after, std::size_t limit,
                      Revision revision) const {
    if (const auto tagged = tags_.values_at(prefix, revision)) {
        const auto page = tagged_after(*tagged, after, limit);
        const std::string_view last = page.empty() ? after : std::string_view(page.back()->key);
        return {.keys = {page.begin(), page.end()},
                .last = std::string(last),
                .more = !tagged_after(*tagged, last, 1).empty()};
    }
    // A name of which nothing is known has been forgotten if it ever was.
    const Revision floor = history_->key_floor(prefix, true);
    if (revision < floor) return {.forgotten = Forgotten{{}, floor}};

    KeysAt found{.last = std::string(after)};
    std::size_t looked_at = 0;
    do {
        const auto piece = std::min(limit - found.keys.size() + 1, looked_at_max);
        const auto next = names(prefix, found.last, piece);
        found.more = false;
        for (const Name& one : next) {
            found.more = found.keys.size() == limit || looked_at == looked_at_max;
            if (found.more) return found;
            KeyAt at = this->at(one, revision);
            if (!at.known) {
                return {.forgotten = Forgotten{std::string(one.key), known_from(one)}};
            }
            if (at.value) found.keys.push_back(std::move(at.value));
            found.last = one.key;
            ++looked_at;
        }
        found.more = next.size() == piece;
    } while (found.more);
    return found;
}

// A key that has not changed since is in the table. Every other key that existed is in the pin.
KeysAt Timeline::list_pinned(const ListPins& pins, std::string_view pinned, std::string_view prefix,
                             std::string_view after, std::size_t limit, Revision revision) const {
    const auto replaced = pins.replaced(pinned, revision, prefix, after, limit + 1);
    auto old = replaced.begin();
    KeysAt found{.last = std::string(after), .more = true};
    const auto add = [&](const Ptr<KeyValue>& value) {
        if (found.keys.size() == limit) return false;
        found.keys.push_back(value);
        found.last = value->key;
        return true;
    };
    for (std::size_t looked_at = 0; looked_at < looked_at_max; looked_at += planned_at_once) {
        const auto present = keys_.list(prefix, found.last, planned_at_once);
        for (const Ptr<KeyValue>& value : present) {
            for (; old != replaced.end() && (*old)->key <= value->key; ++old) {
                if (!add(*old)) return found;
            }
            if (value->modified <= revision && !add(value)) return found;
            found.last = value->key;
        }
        if (present.size() < planned_at_once) {
            found.more = !std::all_of(old, replaced.end(), add);
            break;
        }
    }
    return found;
}

Result<std::vector<Ptr<KeyValue>>, Outcome> Timeline::tree_at(std::string_view prefix,
                                                              Revision revision) const {
    if (name_count(prefix, limits_.rolled_back_looked_at + 1) > limits_.rolled_back_looked_at)
        return Outcome(TooMuch{TooMuch::What::tree_names});
    std::vector<Ptr<KeyValue>> values;
    TreeSize size;
    for (KeysAt page{.more = true}; page.more;) {
        page = list(prefix, page.last, planned_at_once, revision);
        if (const auto& lost = page.forgotten)
            return Outcome(refusal(RollBackRefused::Reason::compacted, lost->key, lost->oldest));
        for (Ptr<KeyValue>& value : page.keys) {
            size.add(value->key, value->value.size());
            values.push_back(std::move(value));
        }
        if (!size.fits_a_tree(limits_)) return Outcome(TooMuch{TooMuch::What::tree_size});
    }
    return values;
}

std::size_t Timeline::name_count(std::string_view prefix, std::size_t most) const {
    const std::size_t deleted = deleted_names(prefix, {}, most).size();
    return std::min<std::size_t>(most, keys_.use_of(prefix).keys + deleted);
}

KeyChanges Timeline::changes(std::string_view key, Revision before, std::size_t limit) const {
    const Name one = name(key);
    KeyChanges found{.oldest = known_from(one),
                     .remembered = one.present || history_->has_versions(key)};
    const auto latest_before = [&](Revision revision) -> std::optional<KeyRecord> {
        if (one.present && one.present->modified < revision) return one.present;
        return revision > 0 ? history_->version_at(key, revision - 1) : std::nullopt;
    };
    for (auto next = latest_before(before); next; next = latest_before(revision_of(*next))) {
        found.more = found.changes.size() == limit;
        if (found.more) break;
        found.changes.push_back(*next);
    }
    return found;
}

Revision Timeline::last_change(std::string_view name, bool is_prefix) const {
    const DeletedKeys& deleted = history_->deleted_keys();
    if (!is_prefix) {
        if (const auto present = keys_.find(name)) return present->modified;
        const auto deletion = deleted.find(name);
        return deletion != deleted.end() ? deletion->second : 0;
    }
    Revision last = keys_.last_change(name);
    for (auto at = deleted.lower_bound(name); at != deleted.end() && at->first.starts_with(name);
         ++at)
        last = std::max(last, at->second);
    return last;
}

// Plans one rollback, key by key.
class Timeline::Planner {
public:
    Planner(const Timeline& timeline, const RollBack& command, FormatLevel level)
        : timeline_(timeline),
          command_(command),
          level_(level),
          unmatched_(command.except.begin(), command.except.end()) {
        const Revision floor =
            command.is_prefix ? timeline.history_->key_floor(command.target, true) : 0;
        const auto is_lost = [&](Revision revision) {
            return revision < floor && !timeline.tags_.values_at(command.target, revision);
        };
        if (is_lost(command.to) || is_lost(command.if_as_at.value_or(command.to)))
            refused_ = refusal(Reason::compacted, {}, floor);
    }

    void visit(const Name& one) {
        if (is_excepted(one.key) || (refused_ && !is_about_one_key(*refused_))) return;
        auto refused = plan_for(one);
        if (!refused) return;
        if (is_about_one_key(*refused) && plan_.blocking.size() < rollback_exceptions_max)
            plan_.blocking.emplace_back(one.key);
        if (!refused_) refused_ = std::move(refused);
    }

    RollBackPlan finish() && {
        if (!unmatched_.empty())
            return {.refused = refusal(Reason::unmatched, *unmatched_.begin())};
        if (refused_)
            return {.refused = *std::move(refused_), .blocking = std::move(plan_.blocking)};
        if (has_compared_ || level_ < one_holder_level) return std::move(plan_);
        if (skipped_.empty()) return {.refused = KeyNotFound{}};
        return {.refused = refusal(Reason::ephemeral, skipped_)};
    }

private:
    using Reason = RollBackRefused::Reason;

    static bool is_about_one_key(const RollBackRefused& refused) {
        return !refused.key.empty() && refused.reason != Reason::changed;
    }

    bool is_excepted(std::string_view key) {
        bool is_named = false;
        for (const std::string& name : command_.except) {
            if (names_a_tree(name) ? !key.starts_with(name) : key != name) continue;
            unmatched_.erase(name);
            is_named = true;
        }
        return is_named;
    }

    RollBackRefused forgotten(const Name& one) const {
        return refusal(Reason::compacted, one.key, timeline_.known_from(one));
    }

    // An ephemeral key that is written often soon loses its history. If the key and its session
    // (whose ID is a revision) are both older, it counts as having been ephemeral at the revision.
    bool is_heartbeat_since(const Name& one, Revision revision) const {
        const Ptr<KeyValue> oldest = timeline_.oldest_value(one);
        return level_ >= tree_level && lasting_revision(one.present) == 0 && oldest != nullptr &&
               is_temporary(*oldest) && std::max(oldest->session, oldest->created) <= revision;
    }

    std::optional<RollBackRefused> change_since(const Name& one, Revision revision) const {
        const KeyAt seen = timeline_.at(one, revision, level_);
        if (!seen.known && is_heartbeat_since(one, revision)) return std::nullopt;
        if (!seen.known) return forgotten(one);
        if (lasting_revision(seen.value) == lasting_revision(one.present)) return std::nullopt;
        return refusal(Reason::changed, one.key);
    }

    // Temporary keys end by themselves, so their values need not be known.
    bool is_left_alone(const Name& one, const KeyAt& then) const {
        if (is_ephemeral(one.present))
            return then.known || !level_1::needs_ephemeral_key_history(level_);
        if (then.known) return is_ephemeral(then.value);
        const Ptr<KeyValue> oldest = timeline_.oldest_value(one);
        return level_ >= one_holder_level && !one.present && oldest != nullptr &&
               is_temporary(*oldest) && oldest->created <= command_.to;
    }

    std::optional<RollBackRefused> plan_for(const Name& one) {
        if (auto changed = command_.if_as_at ? change_since(one, *command_.if_as_at) : std::nullopt)
            return changed;
        KeyAt then = timeline_.at(one, command_.to, level_);
        // A permanent key that has taken the name of a temporary one is new. But whoever names one
        // key and a value with a TTL wants that value back, and not a deletion.
        if (level_ >= tree_level && then.value && is_temporary(*then.value) &&
            lasting_revision(one.present) != 0 && (command_.is_prefix || then.value->ttl == 0)) {
            then.value = nullptr;
        }
        if (is_left_alone(one, then)) {
            const bool hides_ordinary_value =
                lasting_revision(then.value) != 0 && is_temporary(*one.present);
            if (hides_ordinary_value && level_ >= one_holder_level)
                return refusal(Reason::ephemeral, one.key);
            if (skipped_.empty()) skipped_ = one.key;
            return std::nullopt;
        }
        if (!then.known) return forgotten(one);
        has_compared_ =
            has_compared_ || one.present || then.value || timeline_.history_->has_versions(one.key);
        if (is_same(one.present, then.value)) return std::nullopt;
        return refused_ ? std::nullopt : add({one.present, then.value});
    }

    std::optional<RollBackRefused> add(RollBackPlan::Change change) {
        const Limits& limits = timeline_.limits_;
        bytes_ += restored_footprint(change, command_);
        size_.add(change.past ? change.past->key : change.present->key,
                  change.past ? change.past->value.size() : 0);
        plan_.changes.push_back(std::move(change));
        if (level_ >= tree_level) {
            if (size_.fits_a_rollback(limits)) return std::nullopt;
            return refusal(size_.has_too_many_changes(limits) ? Reason::too_many_keys
                                                              : Reason::too_large);
        }
        if (plan_.changes.size() > limits.rolled_back_keys) return refusal(Reason::too_many_keys);
        if (bytes_ > limits.rolled_back_bytes) return refusal(Reason::too_large);
        return std::nullopt;
    }

    const Timeline& timeline_;
    const RollBack& command_;
    FormatLevel level_;
    std::set<std::string_view> unmatched_;  // These exceptions have matched no key so far.
    RollBackPlan plan_{};
    std::uint64_t bytes_{};  // This is the measure below level 9.
    TreeSize size_{};
    std::optional<RollBackRefused> refused_{};  // The first refusal decides.
    bool has_compared_{};
    std::string skipped_{};  // This is the first key that was left alone.
};

RollBackPlan Timeline::plan(const RollBack& command, Revision applied, FormatLevel level) const {
    using Reason = RollBackRefused::Reason;
    if (command.to > applied || command.if_as_at > applied)
        return {.refused = refusal(Reason::future)};
    if (command.is_prefix && keys_.size() > limits_.rolled_back_looked_at &&
        keys_.use_of(command.target).keys > limits_.rolled_back_looked_at) {
        return {.refused = refusal(Reason::too_many_keys)};
    }

    Planner planner(*this, command, level);
    std::size_t looked_at = 0;
    std::string after;
    const std::array tagged{
        tags_.values_at(command.target, command.to).value_or(Tags::Values()),
        command.if_as_at
            ? tags_.values_at(command.target, *command.if_as_at).value_or(Tags::Values())
            : Tags::Values()};
    for (bool more = true; more;) {
        const auto piece = command.is_prefix ? names(command.target, after, planned_at_once, tagged)
                                             : std::vector<Name>{name(command.target)};
        // This refusal goes before those of single keys, so the walk goes on behind them.
        looked_at += piece.size();
        if (looked_at > limits_.rolled_back_looked_at)
            return {.refused = refusal(Reason::too_many_keys)};
        for (const Name& one : piece) planner.visit(one);
        more = piece.size() == planned_at_once;
        if (more) after = piece.back().key;
    }
    return std::move(planner).finish();
}

std::vector<Timeline::Name> Timeline::names(std::string_view prefix, std::string_view after,
                                            std::size_t limit,
                                            std::span<const Tags::Values> tagged) const {
    auto present = keys_.list(prefix, after, limit);
    auto past = deleted_names(prefix, after, limit);
    for (const Tags::Values values : tagged) {
        if (values.empty()) continue;
        for (const auto& value : tagged_after(values, after, limit)) past.push_back(value->key);
        std::ranges::sort(past);
        past.erase(std::ranges::unique(past).begin(), past.end());
    }
    std::vector<Name> names;
    names.reserve(std::max(present.size(), past.size()));
    auto here = present.begin();
    auto gone = past.begin();
    while (names.size() < limit && (here != present.end() || gone != past.end())) {
        const bool is_here = here != present.end() && (gone == past.end() || (*here)->key <= *gone);
        const bool was_here =
            gone != past.end() && (here == present.end() || *gone <= (*here)->key);
        const std::string_view key = is_here ? std::string_view((*here)->key) : *gone;
        names.push_back({.key = key, .present = is_here ? std::move(*here) : nullptr});
        if (is_here) ++here;
        if (was_here) ++gone;
    }
    return names;
}

Timeline::Name Timeline::name(std::string_view key) const {
    return {.key = key, .present = keys_.find(key)};
}

std::vector<std::string_view> Timeline::deleted_names(std::string_view prefix,
                                                      std::string_view after,
                                                      std::size_t limit) const {
    const DeletedKeys& deleted = history_->deleted_keys();
    std::vector<std::string_view> names;
    auto at =
        after.empty() || after < prefix ? deleted.lower_bound(prefix) : deleted.upper_bound(after);
    for (; at != deleted.end() && names.size() < limit && at->first.starts_with(prefix); ++at)
        names.push_back(at->first);
    return names;
}

}  // namespace gavel::statemachine
