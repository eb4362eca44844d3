#pragma once

#include <cstdint>
#include <vector>

#include "statemachine/rules/key_rules.h"
#include "statemachine/trees/apply.h"

// These are the rules of the commands on whole trees: applies and tags.
namespace gavel::statemachine {

inline void need_tree_access(const PermissionSink& need, const std::string& prefix,
                             std::optional<Revision> past = {}) {
    constexpr auto kind = Permission::Kind::prefix;
    need.key(verb::write, prefix, kind);
    need.key(verb::read, prefix, kind);
    if (past) need.add({kind, Realm::config, verb::history, prefix, past});
}

inline std::uint64_t puts_cost(const std::vector<PutOperation>& puts) {
    return sum_costs(puts, [](const PutOperation& put) { return staged_bytes(put); });
}

// This is the cost of removing the tag, if it exists.
inline std::uint64_t tag_cost(const CostBasis& basis, std::string_view name,
                              std::string_view prefix) {
    const Tag* tag = basis.tables.tags.named(name, prefix);
    return tag != nullptr ? tag->keys * name_cost + tag->bytes : 0;
}

template <>
struct Rules<StagePuts> : UsesNoSession, AcquiresNoLock, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const StagePuts& command) {
        return tables.staging.add(step, command);
    }
    static void permissions(const PermissionSink& need, const StagePuts& command) {
        need_tree_access(need, command.prefix);
    }
    static std::uint64_t cost(const CostBasis&, const StagePuts& command) {
        return puts_cost(command.puts);
    }
};

template <>
struct Rules<DiscardPuts> : UsesNoSession, AcquiresNoLock, HasReserve<KeyPool::deletes>, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const DiscardPuts& command) {
        tables.staging.take(step, command.prefix, command.parts);
        return Done{};
    }
    static void permissions(const PermissionSink& need, const DiscardPuts& command) {
        need_tree_access(need, command.prefix);
    }
};

// A preview carries all its puts, so it changes no staged part.
template <>
struct Rules<ApplyTree> : ChangesOnlyKeys, UsesNoSession, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const ApplyTree& command) {
        const auto parts = tables.staging.take(step, command.prefix, command.parts);
        if (parts.size() != command.parts.size())
            return LimitReached{LimitReached::What::staged_time};
        return apply_tree(tables.keys, tables.timeline, step, command, parts);
    }
    static void permissions(const PermissionSink& need, const ApplyTree& command) {
        need_tree_access(need, command.prefix, command.if_as_at);
    }
    static std::uint64_t cost(const CostBasis& basis, const ApplyTree& command) {
        const auto of_part = [&basis](Revision id) {
            const StagedPart* part = basis.tables.staging.find(id);
            return part != nullptr ? puts_cost(part->puts) : 0;
        };
        return sum_costs(command.parts, of_part) + puts_cost(command.puts) +
               prefix_cost(basis, command.prefix);
    }
};

template <>
struct Rules<SetTag> : UsesNoSession, AcquiresNoLock, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const SetTag& command) {
        if (step.spares_room) return StorageFull{};
        const Revision revision = command.revision.value_or(step.revision - 1);
        if (revision >= step.revision) return RollBackRefused{RollBackRefused::Reason::future};
        auto values = tables.timeline.tree_at(command.prefix, revision);
        if (!values) return values.error();
        if (values->empty()) return KeyNotFound{};
        return tables.tags.set(step, command, revision, *std::move(values));
    }
    static void permissions(const PermissionSink& need, const SetTag& command) {
        need_tree_access(need, command.prefix, command.revision);
    }
    static std::uint64_t cost(const CostBasis& basis, const SetTag& command) {
        const RollBack reading{.target = command.prefix,
                               .is_prefix = true,
                               .to = command.revision.value_or(basis.tables.globals.revision())};
        return Rules<RollBack>::cost(basis, reading) +
               tag_cost(basis, command.name, command.prefix);
    }
};

template <>
struct Rules<RemoveTag> : UsesNoSession, AcquiresNoLock, HasReserve<KeyPool::deletes> {
    static Outcome apply(Tables& tables, Step& step, const RemoveTag& command) {
        return tables.tags.remove(step, command);
    }
    static void permissions(const PermissionSink& need, const RemoveTag& command) {
        need_tree_access(need, command.prefix);
    }
    static std::uint64_t cost(const CostBasis& basis, const RemoveTag& command) {
        return tag_cost(basis, command.name, command.prefix);
    }
};

}  // namespace gavel::statemachine
