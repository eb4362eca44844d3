#include "statemachine/consul/dry_run.h"

#include <algorithm>
#include <optional>

#include "statemachine/keys/content_types.h"
#include "statemachine/keys/draft.h"

namespace gavel::statemachine {
namespace {

// Evaluates the operations in order. Like Consul, it continues after an operation fails.
class ConsulEvaluator {
public:
    using Verb = ConsulOperation::Verb;
    using Verdict = ConsulTransacted::Verdict;
    using Judged = ConsulTransacted::Judged;

    ConsulEvaluator(const Step& step, const ConsulTables& tables)
        : step_(step), tables_(tables), limits_(tables.keys.limits()), draft_(tables.keys, step) {}

    ConsulDryRun run(const ConsulTransact& command) {
        ConsulTransacted outcome;
        for (const auto& operation : command.operations)
            outcome.operations.push_back({precheck(operation)});
        if (!outcome.succeeded()) return {outcome};

        outcome.operations.clear();
        for (const auto& operation : command.operations) {
            outcome.operations.push_back(evaluate(operation));
            if (draft_.deletes_too_many()) return {TooMuch{TooMuch::What::keys_deleted}};
            if (bytes_read_ > limits_.got_at_once) return {TooMuch{TooMuch::What::bytes_got}};
        }
        if (!outcome.succeeded()) return {outcome};

        if (may_add_delay_ && !has_room_for_delays())
            return {LimitReached{LimitReached::What::locks}};
        auto changes = draft_.changes();
        if (const auto exceeded = exceeded_own_limit(changes)) return {*exceeded};
        if (auto refused = tables_.keys.refusal(step_, changes)) return {*std::move(refused)};
        return {outcome, std::move(changes), std::move(results_)};
    }

private:
    // Each key of a tree counts as this many extra bytes, so that the limit also bounds empty
    // values.
    static constexpr std::uint64_t name_bytes = 128;

    // Sessions that end can take the table beyond the reserve, so an operator's own use counts too.
    bool has_room_for_delays() const {
        const std::size_t reserve = step_.reserve(limits_);
        return tables_.delays.size() < limits_.locks_held + reserve ||
               step_.usage->of(step_.owner()).lock_delays < reserve;
    }

    std::optional<LimitReached> exceeded_own_limit(const std::vector<KeyChange>& changes) const {
        IdentityUsage more;
        IdentityId owner = step_.owner();
        for (const auto& [before, after] : changes) {
            const SessionId holder = after ? after->marks.holder : 0;
            if (holder == 0 || (before && before->marks.holder == holder)) continue;
            const Charge charge = charge_of(tables_.sessions.at(holder), *after);
            more += charge.amount;
            if (charge.identity != step_.owner()) owner = charge.identity;
        }
        return step_.exceeded_limit(owner, more);
    }

    // Consul's leader makes these checks before it proposes, so they hide all other failures.
    Verdict precheck(const ConsulOperation& operation) const {
        if (operation.key.empty() && operation.verb != Verb::remove_tree &&
            operation.verb != Verb::prune)
            return Verdict::no_key;
        const bool is_delayed = operation.verb == Verb::lock &&
                                (step_.are_locks_paused || tables_.delays.covers(operation.key));
        return is_delayed ? Verdict::delayed : Verdict::done;
    }

    Judged evaluate(const ConsulOperation& operation) {
        const Ptr<KeyValue> key = operation.names_a_tree() ? nullptr : draft_.find(operation.key);
        const Revision revision = key ? key->modified : 0;
        const SessionId holder = key ? key->marks.holder : 0;
        switch (operation.verb) {
            case Verb::cas:
                if (revision != operation.index) return {Verdict::stale, revision};
                [[fallthrough]];
            case Verb::set:
                return put(operation, key, {.flags = operation.flags, .holder = holder});
            case Verb::lock:
                return lock(operation, key);
            case Verb::unlock:
                if (holder != operation.session || !tables_.sessions.contains(holder))
                    return {Verdict::not_holder, holder};
                return put(operation, key,
                           {.flags = operation.flags, .lock_index = key->marks.lock_index});
            case Verb::remove_cas:
                if (key && revision != operation.index) return {Verdict::stale, revision};
                [[fallthrough]];
            case Verb::remove:
                draft_.remove(operation.key);
                return {};
            case Verb::remove_tree:
            case Verb::prune:
                return remove_tree(operation);
            case Verb::get_tree:
                return get_tree(operation.key);
            case Verb::get:
            case Verb::check_index:
            case Verb::check_session:
                return key ? check(operation, key) : Judged{Verdict::absent};
            case Verb::check_absent:
                return {key ? Verdict::present : Verdict::done};
            case Verb::unknown:
                break;
        }
        return {Verdict::unknown_verb};
    }

    // A put that changes nothing creates no event, so it wakes no watcher.
    Judged put(const ConsulOperation& operation, const Ptr<KeyValue>& key, const KeyMarks& marks) {
        if (key && key->marks == marks && key->value == operation.value && !is_temporary(*key))
            return add_result(key);
        PutOperation write{operation.key,    operation.value, operation.content_type, 0,
                           operation.schema, operation.form};
        // Consul's clients cannot state a type, and expect any value to be accepted.
        if (key && write.form < form_required_by(key->content_type.view()))
            write.form = ValueForm::stated;
        return add_result(draft_.put(write, marks));
    }

    Judged lock(const ConsulOperation& operation, const Ptr<KeyValue>& key) {
        const auto session = tables_.sessions.find(operation.session);
        if (!session || !session->consul || session->dismissed != 0) return {Verdict::no_session};
        const KeyMarks before = key ? key->marks : KeyMarks{};
        const bool is_new = before.holder != operation.session;
        if (is_new && before.holder != 0) return {Verdict::not_holder, before.holder};
        may_add_delay_ = may_add_delay_ || (is_new && session->lock_delay > 0);
        return put(operation, key,
                   {operation.flags, before.lock_index + (is_new ? 1 : 0), operation.session});
    }

    Judged check(const ConsulOperation& operation, const Ptr<KeyValue>& key) {
        if (operation.verb == Verb::check_index && key->modified != operation.index)
            return {Verdict::stale, key->modified};
        // Releasing the keys of an ended session may take several commands.
        const SessionId holder =
            tables_.sessions.contains(key->marks.holder) ? key->marks.holder : 0;
        if (operation.verb == Verb::check_session && holder != operation.session)
            return {Verdict::not_holder, holder};
        if (operation.verb == Verb::get) bytes_read_ += key->value.size();
        return add_result(key);
    }

    Judged remove_tree(const ConsulOperation& operation) {
        auto names = draft_.names_with(operation.key, limits_.deleted_at_once + 1);
        const std::size_t fitting = draft_.deletable_count(names);
        const bool has_more = operation.verb == Verb::prune && fitting < names.size();
        if (has_more) names.resize(fitting);
        for (const auto& name : names) draft_.remove(name);
        return {Verdict::done, has_more ? 1U : 0U};
    }

    Judged get_tree(const std::string& prefix) {
        auto names =
            draft_.names_with(prefix, (limits_.got_at_once - bytes_read_) / name_bytes + 1);
        std::ranges::sort(names);
        Judged result;
        for (const auto& name : names) {
            const auto key = draft_.find(name);
            bytes_read_ += name_bytes + name.size() + (key ? key->value.size() : 0);
            if (key) result.number += add_result(key).number;
        }
        return result;
    }

    Judged add_result(Ptr<KeyValue> key) {
        results_.push_back(std::move(key));
        return {Verdict::done, 1};
    }

    const Step& step_;
    const ConsulTables& tables_;
    const Limits& limits_;
    Draft draft_;
    std::vector<Ptr<KeyValue>> results_;
    std::uint64_t bytes_read_{};
    bool may_add_delay_{};
};

}  // namespace

ConsulDryRun dry_run(const Step& step, const ConsulTransact& command, const ConsulTables& tables) {
    return ConsulEvaluator(step, tables).run(command);
}

}  // namespace gavel::statemachine
