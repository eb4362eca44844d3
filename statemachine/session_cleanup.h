#pragma once

#include <cstddef>
#include <span>

#include "statemachine/commands.h"
#include "statemachine/consul/key_delays.h"
#include "statemachine/keys/keys.h"
#include "statemachine/limits.h"
#include "statemachine/locks/locks.h"
#include "statemachine/sessions.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Ends sessions, and releases their waits, locks and keys. One command releases a bounded amount;
// the leader proposes further commands for the rest. All sessions of a command end before anything
// is released, so that none of them is granted a lock. Machine owns it.
class SessionCleanup {
public:
    SessionCleanup(const Limits& limits, Sessions& sessions, Locks& locks, Keys& keys,
                   KeyDelays& delays)
        : limits_(limits), sessions_(sessions), locks_(locks), keys_(keys), delays_(delays) {}

    Outcome end(Step& step, const EndSession& command);
    // Ends as many of the sessions as one command may, or continues to release what they hold.
    void end(Step& step, std::span<const SessionId> ids, ReleaseReason reason);
    // Expires all these live sessions, except those that the intervention only dismisses. `touched`
    // names other locks whose queues have changed.
    void revoke(Step& step, std::vector<SessionId> ids, const Intervention& intervention,
                Locks::Names touched);
    // Ends the sessions with Session::ends_with_locks that have lost their last lock or wait.
    void end_unclaimed(Step& step);

private:
    bool dismiss_holder(Step& step, SessionId id, const Intervention& intervention,
                        Locks::Names& touched);
    std::size_t count_held(SessionId id) const;
    std::size_t release(Step& step, SessionId id, std::size_t budget, Locks::Names& touched);

    const Limits& limits_;
    Sessions& sessions_;
    Locks& locks_;
    Keys& keys_;
    KeyDelays& delays_;
};

}  // namespace gavel::statemachine
