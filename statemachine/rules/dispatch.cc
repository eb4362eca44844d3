#include <algorithm>
#include <concepts>
#include <string>
#include <variant>

#include "statemachine/rules/cluster_rules.h"
#include "statemachine/rules/key_rules.h"
#include "statemachine/rules/lock_rules.h"
#include "statemachine/rules/rules.h"
#include "statemachine/rules/tree_rules.h"

namespace gavel::statemachine {
namespace {

template <HasRules... Kinds>
constexpr bool each_has_rules(const std::variant<Kinds...>*) {
    return true;
}
static_assert(each_has_rules(static_cast<const Command*>(nullptr)));

void list_permissions(const PermissionSink& need, const Command& command) {
    const auto list = [&]<class Kind>(const Kind& one) {
        Rules<Kind>::permissions(need, one);
        if constexpr (requires { one.guard; }) {
            if (one.guard) need.fencing_token(one.guard->lock);
        }
    };
    std::visit(list, command);
}

}  // namespace

Outcome apply_command(Tables& tables, Step& step, const Command& command) {
    const auto run = [&]<class Kind>(const Kind& one) -> Outcome {
        if constexpr (requires { one.author, one.reason; }) {
            if (!step.is_preview) {
                step.author = one.author;
                step.reason = one.reason;
            }
        }
        // The guard is checked here and not earlier: the client may have lost the lock after it
        // sent the command, and the next holder may have written since.
        if constexpr (requires { one.guard; }) {
            if (one.guard && !tables.locks.is_live(*one.guard))
                return StaleToken{tables.locks.live_token(one.guard->lock)};
        }
        return Rules<Kind>::apply(tables, step, one);
    };
    return std::visit(run, command);
}

bool has_preview(const Command& command) {
    return std::visit(
        []<class Kind>(const Kind&) { return std::derived_from<Rules<Kind>, ChangesOnlyKeys>; },
        command);
}

Permissions required_permissions(const Command& command) {
    Permissions permissions;
    const auto collect = [&](const PermissionView& view) {
        permissions.push_back(
            {view.kind, view.realm, view.verbs, std::string(view.name), view.history_revision});
    };
    list_permissions({collect}, command);
    return permissions;
}

std::optional<Denied> denial_of(const Command& command, const Rights& rights) {
    std::optional<Denied> first;
    const auto check = [&](const PermissionView& view) {
        if (!first) first = rights.denial(view);
    };
    list_permissions({check}, command);
    return first;
}

std::vector<SessionId> sessions_used_by(const Command& command) {
    return std::visit([]<class Kind>(const Kind& one) { return Rules<Kind>::sessions(one); },
                      command);
}

admission::Terms admission_terms_of(const Command& command, bool is_operator) {
    return std::visit(
        [&]<class Kind>(const Kind& one) { return Rules<Kind>::terms(one, is_operator); }, command);
}

std::optional<Acquire> acquire_of(const Command& command) {
    return std::visit([]<class Kind>(const Kind& one) { return Rules<Kind>::acquire(one); },
                      command);
}

std::uint64_t estimate_cost(const CostBasis& basis, const Command& command) {
    const auto cost = [&]<class Kind>(const Kind& one) { return Rules<Kind>::cost(basis, one); };
    return std::min(std::visit(cost, command), cost_max);
}

}  // namespace gavel::statemachine
