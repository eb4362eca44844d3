#pragma once

#include <cstdint>
#include <variant>

#include "statemachine/legacy/upgrade.h"
#include "statemachine/rules/definition.h"

// These are the rules of the commands on leaders, members, format levels and access control.
namespace gavel::statemachine {

template <>
struct Rules<LeaderStart> : IsInternal, HasNoReserve, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const LeaderStart&) {
        if (tables.globals.leader_start == 0) tables.globals.founded_at = step.time;
        tables.globals.leader_start = step.revision;
        return Done{};
    }
};

template <>
struct Rules<RaiseLevel> : IsInternal, HasNoReserve, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const RaiseLevel& command) {
        Globals& globals = tables.globals;
        if (command.level <= globals.level) return Done{};
        const std::uint64_t newest = globals.epochs.back().number;
        if (globals.epochs.size() > 1 || command.epoch != newest) return EpochMismatch{newest};
        initialise_new_globals(globals, command.level, step.revision);
        globals.level = command.level;
        if (globals.level >= sequence_level) tables.locks.hand_on_all(step);
        if (globals.level >= tenant_level) tables.enforcer.on_upgrade(step);
        return Done{};
    }
};

template <>
struct Rules<ChangeMembers> : NeedsOnly<Permission::Kind::joining>,
                              UsesNoSession,
                              AcquiresNoLock,
                              HasReserve<KeyPool::administration>,
                              IsCheap {
    static Outcome apply(Tables& tables, Step& step, const ChangeMembers& command) {
        Outcome outcome = tables.members.change(tables.globals.slot, command, step.events);
        if (step.owner() == invited_id && std::holds_alternative<MembersChanged>(outcome)) {
            const auto& joining = std::get<AddMember>(command.changes.front());
            tables.registry.redeem_invitation(step, step.caller->token, joining.incarnation);
        }
        tables.registry.remove_spent_invitations(step, tables.globals.epochs.back().members);
        return outcome;
    }
};

template <>
struct Rules<PinMembers> : IsInternal, HasNoReserve, IsCheap {
    static Outcome apply(Tables& tables, Step&, const PinMembers& command) {
        tables.members.pin(command);
        return Done{};
    }
};

inline std::uint64_t access_entry_count(const CostBasis& basis) {
    const AccessState& access = *basis.tables.registry.state();
    return access.policies.size() + 2 * access.identities.size() + access.tokens.size() +
           access.certificates.size() + access.issuers.size();
}

// A change of tokens rebuilds no rights, but compares the states to find the waits that must end.
inline std::uint64_t token_change_cost(const CostBasis& basis) {
    return 4 * access_entry_count(basis);
}

template <>
struct Rules<ChangeAccess> : UsesNoSession, AcquiresNoLock {
    static Outcome apply(Tables& tables, Step& step, const ChangeAccess& command) {
        return tables.enforcer.change(step, command);
    }
    static void permissions(const PermissionSink& need, const ChangeAccess& command) {
        // The JWT or the caller's own credential is the authority for these.
        if (std::holds_alternative<SignIn>(command.change) ||
            std::holds_alternative<WithdrawPerson>(command.change) ||
            std::holds_alternative<RotateToken>(command.change) ||
            std::holds_alternative<RemoveOwnToken>(command.change)) {
            return;
        }
        const auto* token = std::get_if<AddToken>(&command.change);
        const bool invites = token != nullptr && !token->invites.empty();
        need.add(invites ? PermissionView{Permission::Kind::name, Realm::members, verb::write}
                         : PermissionView{Permission::Kind::operators});
    }
    static admission::Terms terms(const ChangeAccess& command, bool is_operator) {
        // A token that anyone but an operator adds is an invitation.
        const bool adds_token = std::holds_alternative<AddToken>(command.change);
        return {.reserve = is_operator || adds_token ? KeyPool::administration : KeyPool::shared,
                .is_idempotent = !adds_token,
                .doubles_allowance = true};
    }
    static std::uint64_t cost(const CostBasis& basis, const ChangeAccess& command) {
        if (const auto* sign_in = std::get_if<SignIn>(&command.change))
            return sign_in->grants.empty() ? 0 : token_change_cost(basis);
        if (std::holds_alternative<RotateToken>(command.change) ||
            std::holds_alternative<WithdrawPerson>(command.change) ||
            std::holds_alternative<RemoveOwnToken>(command.change)) {
            return token_change_cost(basis);
        }
        const auto* set = std::get_if<SetIssuer>(&command.change);
        return name_cost / 4 * access_entry_count(basis) +
               (set != nullptr ? set->issuer.keys.size() : 0);
    }
};

template <>
struct Rules<NoteTokenUses> : IsInternal, HasNoReserve {
    static Outcome apply(Tables& tables, Step& step, const NoteTokenUses& command) {
        tables.registry.record_token_uses(step, command);
        tables.enforcer.expire_tokens(step);
        return Done{};
    }
    static std::uint64_t cost(const CostBasis& basis, const NoteTokenUses& command) {
        return token_change_cost(basis) + name_cost / 4 * command.tokens.size();
    }
};

}  // namespace gavel::statemachine
