#include "statemachine/access/authoriser.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "statemachine/access/revocation.h"
#include "statemachine/rules/rules.h"

namespace gavel::statemachine {
namespace {

bool enables_access(const Command& command) {
    const auto* change = std::get_if<ChangeAccess>(&command);
    return change != nullptr && std::holds_alternative<EnableAccess>(change->change);
}

}  // namespace

std::optional<Denied> Authoriser::denial(const Command& command) const {
    using Why = Denied::Why;
    if (!access_.is_on()) {
        // Otherwise any client could take over the cluster by enabling access control first.
        const bool is_refused = enables_access(command) && caller_.by != Caller::By::socket;
        return is_refused ? std::optional(Denied{.why = Why::not_at_socket}) : std::nullopt;
    }
    if (rights_ == nullptr) return Denied{.why = Why::unproved};

    const SessionId releasing = releasing_session(command);
    const auto* rollback = std::get_if<RollBack>(&command);
    auto denied =
        rollback != nullptr ? denial_of_rollback(*rollback) : denial_of(command, *rights_);
    if (owner_of(releasing) == rights_->id() &&
        (!denied || holds_or_awaits_lock(releasing, command))) {
        return std::nullopt;
    }
    if (denied) return denied;

    const bool may_release = std::holds_alternative<EndSession>(command)
                                 ? rights_->is_operator() || may_end(releasing)
                                 : !is_foreign(releasing);
    const auto is_not_own = [this](SessionId id) { return is_foreign(id); };
    if (!may_release || std::ranges::any_of(sessions_used_by(command), is_not_own)) {
        return Denied{.why = Why::not_owner};
    }
    if (const auto* release = std::get_if<ReleaseLock>(&command);
        release != nullptr && release->asks_first) {
        for (const SessionId holder : locks_.holders_meant_by(*release)) {
            if (auto refusal = denial_of_dismissal(holder)) return refusal;
        }
    }
    const auto* members = std::get_if<ChangeMembers>(&command);
    if (members != nullptr && rights_->id() == invited_id && !is_invited_to(*members)) {
        return Denied{.why = Why::not_invited};
    }
    return std::nullopt;
}

std::optional<Denied> Authoriser::denial_of_keep_alive(SessionId session) const {
    using Why = Denied::Why;
    if (!access_.is_on()) return std::nullopt;
    if (rights_ == nullptr) return Denied{.why = Why::unproved};
    // Restricting the anonymous identity revokes no session, so its clients are stopped here.
    if (owner_of(session) == rights_->id() && rights_->id() != anonymous_id) return std::nullopt;
    if (!rights_->allows({.kind = Permission::Kind::sessions}))
        return Denied{.why = Why::no_sessions};
    // This does not use may_end(), because another identity could then attach a key to the session
    // and so lock out the session's own client.
    return is_foreign(session) ? std::optional(Denied{.why = Why::not_owner}) : std::nullopt;
}

// From level 9 on, a rollback needs `history` for every revision. Earlier levels waive it within
// the watch history, which depends on the writes of other clients.
std::optional<Denied> Authoriser::denial_of_rollback(const RollBack& command) const {
    Permissions needs = required_permissions(command);
    // If the condition fails, the response names a key of that revision.
    if (level_ >= files_level && command.if_as_at) {
        const auto kind = command.is_prefix ? Permission::Kind::prefix : Permission::Kind::name;
        needs.push_back(history_permission(command.target, kind, *command.if_as_at));
    }
    for (Permission& need : needs) {
        const auto revision = std::exchange(need.history_revision, std::nullopt);
        if (level_ < one_holder_level && revision >= history_floor_) continue;
        if (auto denied = rights_->denial({&need, 1})) return denied;
    }
    return std::nullopt;
}

bool Authoriser::holds_or_awaits_lock(SessionId session, const Command& command) const {
    const auto* release = std::get_if<ReleaseLock>(&command);
    return release == nullptr || locks_.holder(release->name, session) != nullptr ||
           locks_.claim_of(session).places.contains(release->name);
}

bool Authoriser::may_end(SessionId session) const {
    const auto may_wait = [this](const auto& wait) {
        return rights_->allows(Realm::locks, verb::acquire, wait.first);
    };
    return !is_foreign(session) && may_keep_session(*rights_, session, locks_, keys_) &&
           std::ranges::all_of(locks_.claim_of(session).places, may_wait);
}

// A dismissed session loses everything that it holds, not only the named lock. The denial does not
// reveal the names of those other locks and keys.
std::optional<Denied> Authoriser::denial_of_dismissal(SessionId session) const {
    const auto found = sessions_.find(session);
    if (found == nullptr || rights_->is_operator()) return std::nullopt;
    const auto may_break = [this](const auto& claimed) {
        return rights_->allows(Realm::locks, verb::break_lock, claimed.first);
    };
    const auto may_write = [this](std::string_view key) {
        return rights_->allows(Realm::config, verb::write, key);
    };
    const auto missing_right = [](Realm realm, Verbs verbs) {
        return Denied{
            .why = Denied::Why::no_right, .realm = realm, .verbs = verbs, .is_prefix = true};
    };
    const Claim& claim = locks_.claim_of(session);
    if (!std::ranges::all_of(claim.held, may_break) ||
        !std::ranges::all_of(claim.places, may_break))
        return missing_right(Realm::locks, verb::break_lock);
    // If the session ends with its locks, breaking those locks deletes its keys anyway.
    if (!found->ends_with_locks && !std::ranges::all_of(keys_.names_of(session), may_write))
        return missing_right(Realm::config, verb::write);
    return std::nullopt;
}

std::optional<IdentityId> Authoriser::owner_of(SessionId session) const {
    if (session == 0) return std::nullopt;
    for (const auto* table : {&sessions_.all(), &sessions_.ending()}) {
        const auto found = table->find(session);
        if (found != table->end()) return found->second->owner;
    }
    return std::nullopt;
}

bool Authoriser::is_foreign(SessionId session) const {
    const IdentityId owner = owner_of(session).value_or(anonymous_id);
    return owner != anonymous_id && owner != rights_->id();
}

// Returns the session that the command ends or whose lock it releases, or 0.
SessionId Authoriser::releasing_session(const Command& command) const {
    if (const auto* end = std::get_if<EndSession>(&command)) return end->session;
    const auto* release = std::get_if<ReleaseLock>(&command);
    if (release == nullptr || release->force) return 0;
    if (release->session) return *release->session;
    const auto holder = locks_.holder_with(release->name, release->token.value_or(0));
    return holder != nullptr ? holder->session : 0;
}

bool Authoriser::is_invited_to(const ChangeMembers& command) const {
    if (command.changes.size() != 1) return false;
    const auto* add = std::get_if<AddMember>(&command.changes.front());
    return add != nullptr && admits(*access_.token(caller_.token), add->name, add->incarnation);
}

}  // namespace gavel::statemachine
