#pragma once

#include "statemachine/sessions.h"
#include "statemachine/step.h"
#include "statemachine/usage_ledger.h"

namespace gavel::statemachine {

// Moves the charge of a key that is held as a Consul lock. Keys calls this for every change; null
// means that the key does not exist.
inline void count_held_key(Step& step, const Sessions& sessions, const Ptr<KeyValue>& before,
                           const Ptr<KeyValue>& after) {
    const SessionId old_holder = before ? before->marks.holder : 0;
    const SessionId new_holder = after ? after->marks.holder : 0;
    if (old_holder == new_holder) return;
    if (old_holder != 0) step.usage->remove(charge_of(sessions.at(old_holder), *before));
    if (new_holder != 0) step.usage->add(charge_of(sessions.at(new_holder), *after));
}

}  // namespace gavel::statemachine
