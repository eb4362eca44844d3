#pragma once

#include "statemachine/access/registry.h"
#include "statemachine/access/revocation.h"
#include "statemachine/consul/key_delays.h"
#include "statemachine/history.h"
#include "statemachine/keys/keys.h"
#include "statemachine/keys/quotas.h"
#include "statemachine/keys/schemas.h"
#include "statemachine/keys/timeline.h"
#include "statemachine/keys/transaction.h"
#include "statemachine/keys/versions.h"
#include "statemachine/limits.h"
#include "statemachine/locks/locks.h"
#include "statemachine/members.h"
#include "statemachine/retention/list_pins.h"
#include "statemachine/session_cleanup.h"
#include "statemachine/sessions.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// The parts of the state that commands read and change. Machine owns them.
struct Tables {
    explicit Tables(const Limits& given) : limits(given) {}
    Tables(const Tables&) = delete;  // The tables refer to the limits and to each other.
    Tables& operator=(const Tables&) = delete;

    Limits limits;
    Globals globals;
    Members members{limits, globals};
    Quotas quotas{limits};
    Sessions sessions{limits, quotas};
    Locks locks{limits, globals, sessions};
    Versions versions{limits};
    Schemas schemas{limits};
    ListPins pins;
    Keys keys{limits, sessions, versions, pins, quotas, schemas};
    Timeline timeline{limits, keys, versions};
    Transaction transaction{keys, locks, sessions};
    KeyDelays delays;
    History history{limits};
    AccessRegistry registry{limits};
    SessionCleanup cleanup{limits, sessions, locks, keys, delays};
    AccessEnforcer enforcer{registry, sessions, locks, keys, cleanup};
};

}  // namespace gavel::statemachine
