#pragma once

#include <optional>

#include "statemachine/access/access_state.h"
#include "statemachine/commands.h"
#include "statemachine/keys/keys.h"
#include "statemachine/levels.h"
#include "statemachine/locks/locks.h"
#include "statemachine/sessions.h"

namespace gavel::statemachine {

// Says whether a caller may do something in the state as it is. It lives for one question.
//
// A session serves the identity that opened it, and one of anonymous serves everybody who has the
// right to the act. Ending it acts on all that it has. An owner needs no right
// to keep, release and end what it has.
class Judge {
public:
    Judge(const AccessBook& book, const Sessions& sessions, const Locks& locks, const Keys& keys,
          Revision history_floor, FormatLevel level, const Caller& caller)
        : book_(book),
          sessions_(sessions),
          locks_(locks),
          keys_(keys),
          history_floor_(history_floor),
          level_(level),
          caller_(caller),
          rights_(book.rights_of(caller)) {}

    // Null: the caller's proof does not count.
    const Ptr<Rights>& rights() const { return rights_; }
    std::optional<Denied> denial(const Command& command) const;
    std::optional<Denied> denial_of_keep_alive(SessionId session) const;

private:
    std::optional<IdentityId> owner_of(SessionId session) const;
    bool is_foreign(SessionId session) const;
    bool has_what_it_lets_go(SessionId session, const Command& command) const;
    bool may_decide_on(SessionId session) const;
    std::optional<Denied> denial_of_dismissal(SessionId session) const;
    SessionId let_go_of_by(const Command& command) const;
    bool is_invited_to(const ChangeMembers& command) const;

    const AccessBook& book_;
    const Sessions& sessions_;
    const Locks& locks_;
    const Keys& keys_;
    Revision history_floor_;
    FormatLevel level_;
    const Caller& caller_;
    Ptr<Rights> rights_;
};

}  // namespace gavel::statemachine
