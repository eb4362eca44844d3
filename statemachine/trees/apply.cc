#include "statemachine/trees/apply.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "statemachine/keys/content_types.h"
#include "statemachine/trees/tree_size.h"

namespace gavel::statemachine {
namespace {

using WantedPuts = std::vector<const PutOperation*>;

std::string_view key_of_put(const PutOperation* put) { return put->key; }

// The result is sorted by key. Of several puts of one key, the first counts.
WantedPuts wanted_puts(const ApplyTree& command, std::span<const Ptr<StagedPart>> parts) {
    WantedPuts puts;
    for (const auto& part : parts) {
        for (const PutOperation& put : part->puts) puts.push_back(&put);
    }
    for (const PutOperation& put : command.puts) puts.push_back(&put);
    if (!std::ranges::is_sorted(puts, {}, key_of_put))
        std::ranges::stable_sort(puts, {}, key_of_put);
    puts.erase(std::ranges::unique(puts, {}, key_of_put).begin(), puts.end());
    return puts;
}

// A rollback to the current revision changes nothing, but it makes the same check.
std::optional<Outcome> change_in_tree(const Timeline& timeline, const Step& step,
                                      const ApplyTree& command) {
    using Reason = RollBackRefused::Reason;
    if (!command.if_as_at) return std::nullopt;
    const Revision applied = step.revision - 1;
    const RollBack check{
        .target = command.prefix, .is_prefix = true, .to = applied, .if_as_at = command.if_as_at};
    auto refused = timeline.plan(check, applied, step.level).refused;
    const auto* why = refused ? std::get_if<RollBackRefused>(&*refused) : nullptr;
    return why != nullptr && why->reason != Reason::ephemeral ? std::move(refused) : std::nullopt;
}

// Collects the changes of one apply, in the order of the keys.
class ApplyPlan {
public:
    ApplyPlan(const Step& step, bool prunes) : step_(step), prunes_(prunes) {}

    // The tree has a key that the command does not name.
    void add_other(Ptr<KeyValue> present) {
        if (!prunes_ || is_left_alone(*present)) return;
        ++counts.deleted;
        add({std::move(present), nullptr});
    }

    // `present` is null if the key does not exist.
    void add_put(Ptr<KeyValue> present, const PutOperation& put) {
        if (present && is_left_alone(*present)) {
            if (ephemeral.empty()) ephemeral = put.key;
            return;
        }
        const bool keeps_type = put.form != ValueForm::stated;
        if (present && present->value == put.value &&
            (keeps_type || present->content_type.view() == put.content_type)) {
            ++counts.unchanged;
            return;
        }
        ++(present ? counts.changed : counts.created);
        // A file may turn from text into binary data. Only JSON must remain JSON.
        PutOperation typed = put;
        if (present && put.form == ValueForm::bytes &&
            form_required_by(present->content_type.view()) == ValueForm::text) {
            typed.form = ValueForm::stated;
        }
        auto after = successor(step_, present, typed, marks_after(present, 0));
        add({std::move(present), std::move(after)});
    }

    std::vector<KeyChange> changes{};
    TreeApplied counts{};
    TreeSize undo{};          // This is what a rollback would have to change.
    std::string ephemeral{};  // This is the first key of the command that has a session or a TTL.

private:
    static bool is_left_alone(const KeyValue& key) {
        return is_temporary(key) || key.tied_to() != 0;
    }

    void add(KeyChange change) {
        undo.add(change.key(), change.before ? change.before->value.size() : 0);
        changes.push_back(std::move(change));
    }

    const Step& step_;
    bool prunes_;
};

// It stops early once the plan cannot be undone.
ApplyPlan plan_apply(const Keys& keys, const Step& step, const ApplyTree& command,
                     const WantedPuts& puts) {
    constexpr std::size_t listed_at_once = 128;
    ApplyPlan plan(step, command.prunes);
    auto next = puts.begin();
    std::string after;
    for (bool more = command.prunes; more && plan.undo.fits_a_rollback(keys.limits());) {
        auto present = keys.list(command.prefix, after, listed_at_once);
        more = present.size() == listed_at_once;
        if (more) after = present.back()->key;
        for (Ptr<KeyValue>& value : present) {
            for (; next != puts.end() && (*next)->key < value->key; ++next)
                plan.add_put(nullptr, **next);
            if (next != puts.end() && (*next)->key == value->key) {
                plan.add_put(std::move(value), **next++);
            } else {
                plan.add_other(std::move(value));
            }
        }
    }
    for (; next != puts.end(); ++next) plan.add_put(keys.find((*next)->key), **next);
    return plan;
}

}  // namespace

Outcome apply_tree(Keys& keys, const Timeline& timeline, Step& step, const ApplyTree& command,
                   std::span<const Ptr<StagedPart>> parts) {
    const Limits& limits = keys.limits();
    const WantedPuts puts = wanted_puts(command, parts);
    TreeSize size;
    for (const PutOperation* put : puts) size.add(put->key, put->value.size());
    if (!size.fits_a_tree(limits)) return TooMuch{TooMuch::What::tree_size};

    const std::size_t names_max = limits.rolled_back_looked_at;
    const std::size_t names = timeline.name_count(command.prefix, names_max + 1);
    if (names > names_max) return TooMuch{TooMuch::What::tree_names};
    if (auto refused = change_in_tree(timeline, step, command)) return *std::move(refused);

    const ApplyPlan plan = plan_apply(keys, step, command, puts);
    if (!plan.ephemeral.empty())
        return RollBackRefused{RollBackRefused::Reason::ephemeral, plan.ephemeral};
    if (!plan.undo.fits_a_rollback(limits)) return TooMuch{TooMuch::What::undo_size};
    if (names + plan.counts.created > names_max) return TooMuch{TooMuch::What::tree_names};
    if (auto refused = keys.refusal(step, plan.changes)) return *std::move(refused);
    for (const KeyChange& change : plan.changes) {
        keys.change(step, change);
        step.got.push_back(change.after ? change.after : change.before);
    }
    return plan.counts;
}

}  // namespace gavel::statemachine
