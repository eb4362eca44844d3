#pragma once

#include <optional>

#include "statemachine/access/access_state.h"
#include "statemachine/commands.h"
#include "statemachine/keys/keys.h"
#include "statemachine/levels.h"
#include "statemachine/locks/locks.h"
#include "statemachine/sessions.h"

namespace gavel::statemachine {

// Decides whether a caller may execute a command in the current state. Machine creates one for each
// decision.
//
// Only the identity that opened a session may use it. An anonymous session may be used by every
// identity that has the permission for the operation. Ending a session counts as an operation on
// everything that it holds. An owner needs no permission to keep alive, release or end what it
// already has. Releasing a Consul lock is the exception, because it also writes the key's value.
class Authoriser {
public:
    Authoriser(const AccessState& access, const Sessions& sessions, const Locks& locks,
               const Keys& keys, Revision history_floor, FormatLevel level, const Caller& caller)
        : access_(access),
          sessions_(sessions),
          locks_(locks),
          keys_(keys),
          history_floor_(history_floor),
          level_(level),
          caller_(caller),
          rights_(access.rights_of(caller)) {}

    // Returns null if the caller's credentials are no longer valid.
    const Ptr<Rights>& rights() const { return rights_; }
    std::optional<Denied> denial(const Command& command) const;
    std::optional<Denied> denial_of_keep_alive(SessionId session) const;

private:
    std::optional<Denied> denial_of_rollback(const RollBack& command) const;
    std::optional<IdentityId> owner_of(SessionId session) const;
    bool is_foreign(SessionId session) const;
    bool holds_or_awaits_lock(SessionId session, const Command& command) const;
    bool may_end(SessionId session) const;
    std::optional<Denied> denial_of_dismissal(SessionId session) const;
    SessionId releasing_session(const Command& command) const;
    bool is_invited_to(const ChangeMembers& command) const;

    const AccessState& access_;
    const Sessions& sessions_;
    const Locks& locks_;
    const Keys& keys_;
    Revision history_floor_;
    FormatLevel level_;
    const Caller& caller_;
    Ptr<Rights> rights_;
};

}  // namespace gavel::statemachine
