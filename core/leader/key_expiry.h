#pragma once

#include "core/context.h"
#include "core/leader/proposals.h"

namespace gavel::core {

// Proposes ExpireKeys when the TTL of a key has elapsed, and at intervals before that, because a
// change of leaders loses the time since the last command. Only one such command is open at a time,
// so other commands never wait behind more than one. Owned by Core, and used only on its thread
// while the term is established.
class KeyExpiry {
public:
    KeyExpiry(const Context& context, Proposals& proposals)
        : context_(context), proposals_(proposals) {}

    // A proposal of an earlier term may have been lost.
    void start() { is_open_ = false; }
    void tick();
    void on_applied(const statemachine::Command& command);

private:
    bool is_due() const;

    const Context& context_;
    Proposals& proposals_;
    bool is_open_ = false;
};

// Returns the age clock, extrapolated from the last command to the cluster's time `now`. It is
// meant for reports, and no key expires by it.
statemachine::TimeMs ttl_clock(const statemachine::Machine& state, statemachine::TimeMs now);

}  // namespace gavel::core
