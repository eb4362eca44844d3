#include "statemachine/consul/dry_run.h"

#include <algorithm>

#include "statemachine/keys/draft.h"

namespace gavel::statemachine {
namespace {

// Tries the operations one after the other. It goes on behind one that fails, as Consul does.
class ConsulAttempt {
public:
    using Verb = ConsulOperation::Verb;
    using Verdict = ConsulTransacted::Verdict;
    using Judged = ConsulTransacted::Judged;

    ConsulAttempt(const Step& step, const ConsulTables& tables)
        : step_(step), tables_(tables), limits_(tables.keys.limits()), draft_(tables.keys, step) {}

    ConsulTrial run(const ConsulTransact& command) {
        ConsulTransacted outcome;
        for (const auto& one : command.operations) outcome.operations.push_back({first_look(one)});
        if (!outcome.succeeded()) return {outcome};

        outcome.operations.clear();
        for (const auto& one : command.operations) {
            outcome.operations.push_back(judge(one));
            if (draft_.deletes_too_many()) return {TooMuch{TooMuch::What::keys_deleted}};
            if (bytes_got_ > limits_.got_at_once) return {TooMuch{TooMuch::What::bytes_got}};
        }
        if (!outcome.succeeded()) return {outcome};

        if (may_delay_more_ && tables_.delays.size() >= limits_.locks_held)
            return {LimitReached{LimitReached::What::locks}};
        auto changes = draft_.changes();
        if (auto refused = tables_.keys.refusal(step_, changes)) return {*std::move(refused)};
        return {outcome, std::move(changes), std::move(told_)};
    }

private:
    // Each name of a tree counts as so many bytes, so that one bound holds for empty values, too.
    static constexpr std::uint64_t name_bytes = 128;

    // Consul's leader looks at these before it proposes, so they hide all other failures.
    Verdict first_look(const ConsulOperation& one) const {
        if (one.key.empty() && one.verb != Verb::remove_tree && one.verb != Verb::prune)
            return Verdict::no_key;
        const bool is_delayed = one.verb == Verb::lock && tables_.delays.covers(one.key);
        return is_delayed ? Verdict::delayed : Verdict::done;
    }

    Judged judge(const ConsulOperation& one) {
        const Ptr<KeyValue> key = one.names_a_tree() ? nullptr : draft_.find(one.key);
        const Revision revision = key ? key->modified : 0;
        const SessionId holder = key ? key->marks.holder : 0;
        switch (one.verb) {
            case Verb::cas:
                if (revision != one.index) return {Verdict::stale, revision};
                [[fallthrough]];
            case Verb::set:
                return put(one, key, {.flags = one.flags, .holder = holder});
            case Verb::lock:
                return lock(one, key);
            case Verb::unlock:
                if (holder != one.session || !tables_.sessions.contains(holder))
                    return {Verdict::not_holder, holder};
                return put(one, key, {.flags = one.flags, .lock_index = key->marks.lock_index});
            case Verb::remove_cas:
                if (key && revision != one.index) return {Verdict::stale, revision};
                [[fallthrough]];
            case Verb::remove:
                draft_.remove(one.key);
                return {};
            case Verb::remove_tree:
            case Verb::prune:
                return remove_tree(one);
            case Verb::get_tree:
                return get_tree(one.key);
            case Verb::get:
            case Verb::check_index:
            case Verb::check_session:
                return key ? check(one, key) : Judged{Verdict::absent};
            case Verb::check_absent:
                return {key ? Verdict::present : Verdict::done};
            case Verb::unknown:
                break;
        }
        return {Verdict::unknown_verb};
    }

    // A put that changes nothing wakes nobody.
    Judged put(const ConsulOperation& one, const Ptr<KeyValue>& key, const KeyMarks& marks) {
        if (key && key->marks == marks && key->value == one.value && key->session == 0)
            return tell(key);
        return tell(draft_.put({one.key, one.value, one.content_type, 0, one.schema}, marks));
    }

    Judged lock(const ConsulOperation& one, const Ptr<KeyValue>& key) {
        const auto session = tables_.sessions.find(one.session);
        if (!session || !session->consul || session->dismissed != 0) return {Verdict::no_session};
        const KeyMarks before = key ? key->marks : KeyMarks{};
        const bool is_new = before.holder != one.session;
        if (is_new && before.holder != 0) return {Verdict::not_holder, before.holder};
        may_delay_more_ = may_delay_more_ || (is_new && session->lock_delay > 0);
        return put(one, key, {one.flags, before.lock_index + (is_new ? 1 : 0), one.session});
    }

    Judged check(const ConsulOperation& one, const Ptr<KeyValue>& key) {
        if (one.verb == Verb::check_index && key->modified != one.index)
            return {Verdict::stale, key->modified};
        // The keys of a session that has ended may take several commands to be freed.
        const SessionId holder =
            tables_.sessions.contains(key->marks.holder) ? key->marks.holder : 0;
        if (one.verb == Verb::check_session && holder != one.session)
            return {Verdict::not_holder, holder};
        if (one.verb == Verb::get) bytes_got_ += key->value.size();
        return tell(key);
    }

    Judged remove_tree(const ConsulOperation& one) {
        auto names = draft_.names_with(one.key, limits_.deleted_at_once + 1);
        const bool leaves_some = one.verb == Verb::prune && names.size() > limits_.deleted_at_once;
        if (leaves_some) names.resize(limits_.deleted_at_once);
        for (const auto& name : names) draft_.remove(name);
        return {Verdict::done, leaves_some ? 1U : 0U};
    }

    Judged get_tree(const std::string& prefix) {
        auto names = draft_.names_with(prefix, (limits_.got_at_once - bytes_got_) / name_bytes + 1);
        std::ranges::sort(names);
        Judged judged;
        for (const auto& name : names) {
            const auto key = draft_.find(name);
            bytes_got_ += name_bytes + name.size() + (key ? key->value.size() : 0);
            if (key) judged.number += tell(key).number;
        }
        return judged;
    }

    Judged tell(Ptr<KeyValue> key) {
        told_.push_back(std::move(key));
        return {Verdict::done, 1};
    }

    const Step& step_;
    const ConsulTables& tables_;
    const Limits& limits_;
    Draft draft_;
    std::vector<Ptr<KeyValue>> told_;
    std::uint64_t bytes_got_{};
    bool may_delay_more_{};
};

}  // namespace

ConsulTrial try_out(const Step& step, const ConsulTransact& command, const ConsulTables& tables) {
    return ConsulAttempt(step, tables).run(command);
}

}  // namespace gavel::statemachine
