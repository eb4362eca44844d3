#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "statemachine/consul/dry_run.h"
#include "statemachine/rules/definition.h"

// These are the rules of the commands on keys, quotas and schemas.
namespace gavel::statemachine {

inline void need_key_write(const PermissionSink& need, const std::string& key,
                           const Precondition& precondition) {
    need.key(verb::write, key);
    if (precondition.kind != Precondition::Kind::none) need.key(verb::read, key);
}

inline void need_tree_write(const PermissionSink& need, const std::string& name) {
    need.key(verb::write, tree_of(name), Permission::Kind::prefix);
    if (!names_a_tree(name)) need.key(verb::write, name);
}

inline constexpr std::size_t names_counted = cost_max / name_cost;

inline std::uint64_t value_cost(const Ptr<KeyValue>& key) { return key ? key->value.size() : 0; }

inline std::uint64_t prefix_cost(const CostBasis& basis, const std::string& prefix) {
    return sum_costs(basis.tables.keys.list(prefix, {}, names_counted),
                     [](const auto& one) { return name_cost + one->key.size() + value_cost(one); });
}

template <>
struct Rules<PutKey> : ChangesOnlyKeys, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const PutKey& command) {
        return tables.keys.put(step, command);
    }
    static void permissions(const PermissionSink& need, const PutKey& command) {
        need_key_write(need, command.key, command.precondition);
    }
    static std::vector<SessionId> sessions(const PutKey& command) { return {command.session}; }
    static std::uint64_t cost(const CostBasis&, const PutKey& command) {
        return command.value.size();
    }
};

template <>
struct Rules<DeleteKey> : ChangesOnlyKeys, UsesNoSession, HasReserve<KeyPool::deletes>, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const DeleteKey& command) {
        return tables.keys.remove(step, command);
    }
    static void permissions(const PermissionSink& need, const DeleteKey& command) {
        need_key_write(need, command.key, command.precondition);
    }
};

template <>
struct Rules<DeletePrefix> : ChangesOnlyKeys, UsesNoSession, HasReserve<KeyPool::deletes> {
    static Outcome apply(Tables& tables, Step& step, const DeletePrefix& command) {
        return tables.keys.remove_prefix(step, command);
    }
    static void permissions(const PermissionSink& need, const DeletePrefix& command) {
        need_tree_write(need, command.key);
    }
    static std::uint64_t cost(const CostBasis& basis, const DeletePrefix& command) {
        return prefix_cost(basis, tree_of(command.key));
    }
};

template <>
struct Rules<ExpireKeys> : IsInternal, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const ExpireKeys&) {
        tables.keys.expire(step);
        return Done{};
    }
    static std::uint64_t cost(const CostBasis& basis, const ExpireKeys&) {
        const Keys& keys = basis.tables.keys;
        return name_cost * std::min(keys.expiring_count(), keys.limits().expired_per_command);
    }
};

template <>
struct Rules<Transact> : ChangesOnlyKeys, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const Transact& command) {
        return tables.transaction.execute(step, command);
    }
    static void permissions(const PermissionSink& need, const Transact& command) {
        for (const Compare& compare : command.compares) {
            compare.kind == Compare::Kind::token ? need.fencing_token(compare.name)
                                                 : need.key(verb::read, compare.name);
        }
        for (const auto* branch : {&command.then, &command.otherwise}) {
            for (const Operation& operation : *branch)
                std::visit([&](const auto& one) { need_for(need, one); }, operation);
        }
    }
    static std::vector<SessionId> sessions(const Transact& command) {
        std::vector<SessionId> used;
        for (const auto* branch : {&command.then, &command.otherwise}) {
            for (const Operation& operation : *branch) {
                if (const auto* put = std::get_if<PutOperation>(&operation))
                    used.push_back(put->session);
            }
        }
        return used;
    }
    static std::uint64_t cost(const CostBasis& basis, const Transact& command) {
        const auto of_compare = [&](const Compare& compare) {
            return compare.value.size() +
                   (compare.parses_json() ? value_cost(basis.tables.keys.find(compare.name)) : 0);
        };
        const auto of_operation = [&](const Operation& operation) {
            return name_cost / 4 + operation_cost(basis, operation);
        };
        return sum_costs(command.compares, of_compare) + sum_costs(command.then, of_operation) +
               sum_costs(command.otherwise, of_operation);
    }

private:
    // A put that failed schema validation is never executed. A member proposes it only to detect a
    // retry, and authorises the request itself before it responds with the result.
    static void need_for(const PermissionSink& need, const PutOperation& put) {
        if (put.schema != no_schema) need.key(verb::write, put.key);
    }
    static void need_for(const PermissionSink& need, const DeleteOperation& remove) {
        remove.recursive ? need_tree_write(need, remove.key) : need.key(verb::write, remove.key);
    }
    static void need_for(const PermissionSink& need, const GetOperation& get) {
        need.key(verb::read, get.key);
    }

    static std::uint64_t operation_cost(const CostBasis& basis, const Operation& operation) {
        if (const auto* put = std::get_if<PutOperation>(&operation))
            return put->key.size() + put->value.size();
        if (const auto* one = std::get_if<DeleteOperation>(&operation))
            return one->recursive ? prefix_cost(basis, tree_of(one->key)) : one->key.size();
        return 0;  // The value of a get is shared, not copied.
    }
};

template <>
struct Rules<ConsulTransact> : ChangesOnlyKeys, HasNoReserve {
    using Verb = ConsulOperation::Verb;

    static Outcome apply(Tables& tables, Step& step, const ConsulTransact& command) {
        ConsulDryRun planned =
            dry_run(step, command, {tables.keys, tables.sessions, tables.delays});
        for (const KeyChange& change : planned.changes) {
            const auto holder = tables.sessions.find(change.after ? change.after->marks.holder : 0);
            if (holder) step.record_lease_of(*holder);
            tables.keys.change(step, change);
        }
        step.got = std::move(planned.results);
        return std::move(planned.outcome);
    }
    static void permissions(const PermissionSink& need, const ConsulTransact& command) {
        for (const ConsulOperation& one : command.operations) {
            need.key(one.writes() ? verb::write : verb::read, one.key,
                     one.names_a_tree() ? Permission::Kind::prefix : Permission::Kind::name);
            if (one.verb == Verb::cas || one.verb == Verb::remove_cas)
                need.key(verb::read, one.key);
        }
    }
    static std::vector<SessionId> sessions(const ConsulTransact& command) {
        std::vector<SessionId> used;
        for (const ConsulOperation& one : command.operations) {
            if (one.verb == Verb::lock || one.verb == Verb::unlock) used.push_back(one.session);
        }
        return used;
    }
    static std::uint64_t cost(const CostBasis& basis, const ConsulTransact& command) {
        return sum_costs(command.operations, [&](const ConsulOperation& one) {
            return name_cost / 4 + one.key.size() + one.value.size() +
                   (one.names_a_tree() ? prefix_cost(basis, one.key) : 0);
        });
    }
};

template <>
struct Rules<RollBack> : ChangesOnlyKeys, UsesNoSession, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const RollBack& command) {
        return tables.keys.roll_back(
            step, tables.timeline.plan(command, step.revision - 1, step.level), command.judged);
    }
    static void permissions(const PermissionSink& need, const RollBack& command) {
        const auto kind = command.is_prefix ? Permission::Kind::prefix : Permission::Kind::name;
        need.key(verb::write, command.target, kind);
        need.key(verb::read, command.target, kind);
        need.add({kind, Realm::config, verb::history, command.target, command.to});
    }
    static std::uint64_t cost(const CostBasis& basis, const RollBack& command) {
        const Timeline& timeline = basis.tables.timeline;
        if (!command.is_prefix) return value_cost(timeline.at(command.target, command.to).value);
        const std::uint64_t names = name_cost * timeline.name_count(command.target, names_counted);
        if (names >= cost_max || command.to > basis.tables.globals.revision()) return names;
        const KeysAt restored = timeline.list(command.target, {}, names_counted, command.to);
        return names + sum_costs(restored.keys, value_cost);
    }
};

template <>
struct Rules<ErasePast> : NeedsOnly<Permission::Kind::operators>,
                          UsesNoSession,
                          AcquiresNoLock,
                          HasReserve<KeyPool::deletes>,
                          IsCheap {
    static Outcome apply(Tables& tables, Step& step, const ErasePast& command) {
        const std::string& key = command.key;
        const Revision current = tables.timeline.last_change(key, false);
        if (const Tag* tag = tables.tags.keeping_old_value(key, current))
            return TagRefused{TagRefused::Reason::keeps_value, tag->name, tag->prefix};
        const std::optional<std::size_t> erased = tables.history->erase(step, key);
        tables.pins.drop_covering(key);
        if (!erased && !tables.keys.find(key) && step.level >= one_holder_level)
            return KeyNotFound{};
        if (step.level >= change_log_level) tables.globals.erased_at = step.revision;
        return PastErased{erased.value_or(0)};
    }
};

template <>
struct Rules<SetQuota> : UsesNoSession, AcquiresNoLock, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const SetQuota& command) {
        if (step.spares_room && command.bounds.any()) return StorageFull{};
        return tables.quotas.set(step, command, tables.quota_use(command.prefix));
    }
    static void permissions(const PermissionSink& need, const SetQuota& command) {
        need.key(verb::quota, command.prefix, Permission::Kind::prefix);
    }
    static admission::Terms terms(const SetQuota& command, bool) {
        return {.reserve = command.bounds.any() ? KeyPool::shared : KeyPool::deletes};
    }
};

template <>
struct Rules<SetSchema> : UsesNoSession, AcquiresNoLock {
    static Outcome apply(Tables& tables, Step& step, const SetSchema& command) {
        if (step.spares_room && !command.text.empty()) return StorageFull{};
        return tables.schemas.set(step, command);
    }
    static void permissions(const PermissionSink& need, const SetSchema& command) {
        need.key(verb::schema, command.prefix, Permission::Kind::prefix);
    }
    static admission::Terms terms(const SetSchema& command, bool) {
        return {.reserve = command.text.empty() ? KeyPool::deletes : KeyPool::shared};
    }
    static std::uint64_t cost(const CostBasis&, const SetSchema& command) {
        return command.text.size();
    }
};

}  // namespace gavel::statemachine
