#include "statemachine/access/authoriser.h"

#include <algorithm>
#include <variant>

#include "statemachine/access/required_permissions.h"
#include "statemachine/access/revocation.h"

namespace gavel::statemachine {
namespace {

// Of those that the command acquires by, or ties keys to; 0 stands for none.
template <class Fits>
bool uses_a_session_that(const Command& command, Fits fits) {
    if (const auto* one = std::get_if<AcquireLock>(&command)) return fits(one->session);
    if (const auto* several = std::get_if<AcquireLocks>(&command)) return fits(several->session);
    if (const auto* put = std::get_if<PutKey>(&command)) return fits(put->session);
    if (const auto* consul = std::get_if<ConsulTransact>(&command)) {
        return std::ranges::any_of(consul->operations, [&](const ConsulOperation& operation) {
            using Verb = ConsulOperation::Verb;
            return (operation.verb == Verb::lock || operation.verb == Verb::unlock) &&
                   fits(operation.session);
        });
    }
    const auto* transact = std::get_if<Transact>(&command);
    const auto ties = [&](const Operation& operation) {
        const auto* put = std::get_if<PutOperation>(&operation);
        return put != nullptr && fits(put->session);
    };
    return transact != nullptr && (std::ranges::any_of(transact->then, ties) ||
                                   std::ranges::any_of(transact->otherwise, ties));
}

bool switches_on(const Command& command) {
    const auto* change = std::get_if<ChangeAccess>(&command);
    return change != nullptr && std::holds_alternative<EnableAccess>(change->change);
}

}  // namespace

std::optional<Denied> Judge::denial(const Command& command) const {
    using Why = Denied::Why;
    if (!book_.is_on()) {
        // Or the cluster would belong to whoever asks first.
        const bool is_refused = switches_on(command) && caller_.by != Caller::By::socket;
        return is_refused ? std::optional(Denied{.why = Why::not_at_socket}) : std::nullopt;
    }
    if (rights_ == nullptr) return Denied{.why = Why::unproved};

    const SessionId let_go = let_go_of_by(command);
    auto denied = denial_of(command, *rights_, history_floor_);
    const auto* back = std::get_if<RollBack>(&command);
    if (!denied && back != nullptr && level_ >= files_level)
        denied = rights_->denial(needs_of_condition(*back), history_floor_);
    if (owner_of(let_go) == rights_->id() && (!denied || has_what_it_lets_go(let_go, command))) {
        return std::nullopt;
    }
    if (denied) return denied;

    const bool may_let_go = std::holds_alternative<EndSession>(command)
                                ? rights_->is_operator() || may_decide_on(let_go)
                                : !is_foreign(let_go);
    if (!may_let_go ||
        uses_a_session_that(command, [this](SessionId id) { return is_foreign(id); })) {
        return Denied{.why = Why::not_owner};
    }
    if (const auto* release = std::get_if<ReleaseLock>(&command);
        release != nullptr && release->asks_first) {
        for (const SessionId holder : locks_.holders_meant_by(*release)) {
            if (auto no = denial_of_dismissal(holder)) return no;
        }
    }
    const auto* members = std::get_if<ChangeMembers>(&command);
    if (members != nullptr && rights_->id() == invited_id && !is_invited_to(*members)) {
        return Denied{.why = Why::not_invited};
    }
    return std::nullopt;
}

std::optional<Denied> Judge::denial_of_keep_alive(SessionId session) const {
    using Why = Denied::Why;
    if (!book_.is_on()) return std::nullopt;
    if (rights_ == nullptr) return Denied{.why = Why::unproved};
    if (owner_of(session) == rights_->id()) return std::nullopt;
    if (!rights_->allows({.kind = Need::Kind::sessions})) return Denied{.why = Why::no_sessions};
    // Not by may_decide_on(): a stranger could add a key, and so shut the session's client out.
    return is_foreign(session) ? std::optional(Denied{.why = Why::not_owner}) : std::nullopt;
}

bool Judge::has_what_it_lets_go(SessionId session, const Command& command) const {
    const auto* release = std::get_if<ReleaseLock>(&command);
    return release == nullptr || locks_.holder(release->name, session) != nullptr ||
           locks_.claim_of(session).places.contains(release->name);
}

bool Judge::may_decide_on(SessionId session) const {
    const auto may_wait = [this](const auto& place) {
        return rights_->allows(Realm::locks, verb::acquire, place.first);
    };
    return !is_foreign(session) && may_keep(*rights_, session, locks_, keys_) &&
           std::ranges::all_of(locks_.claim_of(session).places, may_wait);
}

// It costs the session all that it has, not only the lock that is named. The denial names nothing
// of that.
std::optional<Denied> Judge::denial_of_dismissal(SessionId session) const {
    const auto found = sessions_.find(session);
    if (found == nullptr || rights_->is_operator()) return std::nullopt;
    const auto may_break = [this](const auto& claimed) {
        return rights_->allows(Realm::locks, verb::break_lock, claimed.first);
    };
    const auto may_write = [this](std::string_view key) {
        return rights_->allows(Realm::config, verb::write, key);
    };
    const auto lacks = [](Realm realm, Verbs verbs) {
        return Denied{
            .why = Denied::Why::no_right, .realm = realm, .verbs = verbs, .is_prefix = true};
    };
    const Claim& claim = locks_.claim_of(session);
    if (!std::ranges::all_of(claim.held, may_break) ||
        !std::ranges::all_of(claim.places, may_break))
        return lacks(Realm::locks, verb::break_lock);
    // The keys of a session that ends with its locks go when those are broken anyway.
    if (!found->ends_with_locks && !std::ranges::all_of(keys_.names_of(session), may_write))
        return lacks(Realm::config, verb::write);
    return std::nullopt;
}

std::optional<IdentityId> Judge::owner_of(SessionId session) const {
    if (session == 0) return std::nullopt;
    for (const auto* among : {&sessions_.all(), &sessions_.ending()}) {
        const auto found = among->find(session);
        if (found != among->end()) return found->second->owner;
    }
    return std::nullopt;
}

bool Judge::is_foreign(SessionId session) const {
    const IdentityId owner = owner_of(session).value_or(anonymous_id);
    return owner != anonymous_id && owner != rights_->id();
}

// The session that the command ends, or releases a lock of; 0: none.
SessionId Judge::let_go_of_by(const Command& command) const {
    if (const auto* end = std::get_if<EndSession>(&command)) return end->session;
    const auto* release = std::get_if<ReleaseLock>(&command);
    if (release == nullptr || release->force) return 0;
    if (release->session) return *release->session;
    const auto holder = locks_.holder_with(release->name, release->token.value_or(0));
    return holder != nullptr ? holder->session : 0;
}

bool Judge::is_invited_to(const ChangeMembers& command) const {
    if (command.changes.size() != 1) return false;
    const auto* add = std::get_if<AddMember>(&command.changes.front());
    return add != nullptr && admits(*book_.token(caller_.token), add->name, add->incarnation);
}

}  // namespace gavel::statemachine
