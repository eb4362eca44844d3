#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "statemachine/rules/rules.h"
#include "statemachine/step.h"
#include "statemachine/tables.h"

// This header says how the rules of a command are written.
namespace gavel::statemachine {

// Receives the permissions that a command requires. A denial reports the first that is missing.
struct PermissionSink {
    using Kind = Permission::Kind;
    std::function<void(const PermissionView&)> add;

    void key(Verbs verbs, std::string_view name, Kind kind = Kind::name) const {
        add({kind, Realm::config, verbs, name});
    }
    void lock(Verbs verbs, std::string_view name) const {
        add({Kind::name, Realm::locks, verbs, name});
    }
    // Checking a fencing token reveals who holds the lock.
    void fencing_token(std::string_view name) const { lock(verb::read | verb::acquire, name); }
};

// Each command specialises this with the six static functions of HasRules. Nothing has a default:
// a command that has no use for a function says so with one of the base classes below.
//
// The fields `guard`, `author` and `reason` need no rule. A command that has them is guarded and
// signed (statemachine/rules/dispatch.cc).
template <class Kind>
struct Rules;

// statemachine/rules/rules.h describes the results.
template <class Kind>
concept HasRules = requires(const Kind& command, Tables& tables, Step& step, bool is_operator,
                            const PermissionSink& need, const CostBasis& basis) {
    { Rules<Kind>::apply(tables, step, command) } -> std::same_as<Outcome>;
    { Rules<Kind>::permissions(need, command) } -> std::same_as<void>;
    { Rules<Kind>::sessions(command) } -> std::same_as<std::vector<SessionId>>;
    { Rules<Kind>::acquire(command) } -> std::same_as<std::optional<Acquire>>;
    { Rules<Kind>::terms(command, is_operator) } -> std::same_as<admission::Terms>;
    { Rules<Kind>::cost(basis, command) } -> std::same_as<std::uint64_t>;
};

// The caller needs this permission, whatever the command names.
template <Permission::Kind kind>
struct NeedsOnly {
    static void permissions(const PermissionSink& need, const auto&) { need.add({.kind = kind}); }
};

// The command attaches no lock and no key to a session.
struct UsesNoSession {
    static std::vector<SessionId> sessions(const auto&) { return {}; }
};

struct AcquiresNoLock {
    static std::optional<Acquire> acquire(const auto&) { return std::nullopt; }
};

// The command may use this reserve when the table of idempotency keys is full.
template <KeyPool pool>
struct HasReserve {
    static admission::Terms terms(const auto&, bool) { return {.reserve = pool}; }
};
using HasNoReserve = HasReserve<KeyPool::shared>;

// The command is small and touches few rows.
struct IsCheap {
    static std::uint64_t cost(const CostBasis&, const auto&) { return 0; }
};

// Only the cluster itself proposes the command; no route leads to it.
struct IsInternal : UsesNoSession, AcquiresNoLock {
    static void permissions(const PermissionSink&, const auto&) {}
};

// The command changes only keys, and only through Keys, which honours Step::is_preview.
struct ChangesOnlyKeys : AcquiresNoLock {};

// Counting stops here, because a command of this cost is admitted alone in any case.
inline constexpr std::uint64_t cost_max = value_bytes_max;
inline constexpr std::uint64_t name_cost = 512;

template <class Parts, class Estimate>
std::uint64_t sum_costs(const Parts& parts, Estimate estimate) {
    std::uint64_t cost = 0;
    for (const auto& part : parts) {
        if (cost < cost_max) cost += estimate(part);
    }
    return cost;
}

}  // namespace gavel::statemachine
