#include "statemachine/access/judge.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "statemachine/access/needs.h"
#include "statemachine/access/outlaws.h"

namespace gavel::statemachine {
namespace {

// Those that the command acquires by, or ties keys to; 0 stands for none.
std::vector<SessionId> sessions_used_by(const Command& command) {
    if (const auto* one = std::get_if<AcquireLock>(&command)) return {one->session};
    if (const auto* several = std::get_if<AcquireLocks>(&command)) return {several->session};
    std::vector<SessionId> sessions;
    const auto* put = std::get_if<PutKey>(&command);
    if (put != nullptr && put->session != 0) sessions.push_back(put->session);
    if (const auto* transact = std::get_if<Transact>(&command)) {
        for (const auto* branch : {&transact->then, &transact->otherwise}) {
            for (const Operation& operation : *branch) {
                const auto* each = std::get_if<PutOperation>(&operation);
                if (each != nullptr) sessions.push_back(each->session);
            }
        }
    }
    return sessions;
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
    const auto* release = std::get_if<ReleaseLock>(&command);
    const bool has_it = release == nullptr || locks_.holder(release->name, let_go) != nullptr ||
                        locks_.claim_of(let_go).places.contains(release->name);
    if (owner_of(let_go) == rights_->id() && has_it) return std::nullopt;
    if (auto denied = rights_->denial(needs_of(command), history_floor_)) return denied;

    const bool may_let_go = std::holds_alternative<EndSession>(command)
                                ? rights_->is_operator() || may_decide_on(let_go)
                                : !is_foreign(let_go);
    if (!may_let_go) return Denied{.why = Why::not_owner};
    for (const SessionId session : sessions_used_by(command)) {
        if (is_foreign(session)) return Denied{.why = Why::not_owner};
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

bool Judge::may_decide_on(SessionId session) const {
    const auto may_wait = [this](const auto& place) {
        return rights_->allows(Realm::locks, verb::acquire, place.first);
    };
    return !is_foreign(session) && may_keep(*rights_, session, locks_, keys_) &&
           std::ranges::all_of(locks_.claim_of(session).places, may_wait);
}

std::optional<IdentityId> Judge::owner_of(SessionId session) const {
    if (session == 0) return std::nullopt;
    auto found = sessions_.find(session);
    if (found == nullptr) found = sessions_.find_ending(session);
    return found != nullptr ? std::optional(found->owner) : std::nullopt;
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
