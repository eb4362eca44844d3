#pragma once

#include <optional>

#include "statemachine/access/registry.h"
#include "statemachine/access/revocation.h"
#include "statemachine/consul/key_delays.h"
#include "statemachine/history/change_log.h"
#include "statemachine/jobs/jobs.h"
#include "statemachine/keys/keys.h"
#include "statemachine/keys/quotas.h"
#include "statemachine/keys/schemas.h"
#include "statemachine/keys/timeline.h"
#include "statemachine/keys/transaction.h"
#include "statemachine/legacy/histories.h"
#include "statemachine/limits.h"
#include "statemachine/locks/locks.h"
#include "statemachine/members.h"
#include "statemachine/retention/list_pins.h"
#include "statemachine/session_cleanup.h"
#include "statemachine/sessions.h"
#include "statemachine/state.h"
#include "statemachine/trees/staging.h"
#include "statemachine/trees/tags.h"

namespace gavel::statemachine {

// The parts of the state that commands read and change. Machine owns them.
struct Tables {
    explicit Tables(const Limits& given) : limits(given) { history = &*old_histories; }
    Tables(const Tables&) = delete;  // The tables refer to the limits and to each other.
    Tables& operator=(const Tables&) = delete;

    // Returns what counts against a quota of this prefix.
    Use quota_use(std::string_view prefix) const {
        Use use = keys.use_of(prefix);
        use.bytes += tags.bytes_under(prefix);
        return use;
    }

    Limits limits;
    Globals globals;
    Members members{limits, globals};
    Quotas quotas{limits};
    Sessions sessions{limits, quotas};
    AccessRegistry registry{limits};
    Jobs jobs{limits, registry};
    Locks locks{limits, globals, sessions, jobs};
    Schemas schemas{limits};
    ListPins pins;
    History* history = nullptr;  // This is one of the two below.
    Keys keys{limits, sessions, history, pins, quotas, schemas};
    Gaps gaps{limits.history_gaps};
    std::optional<legacy::Histories> old_histories{std::in_place, limits, gaps, keys};
    ChangeLog change_log{limits, globals, gaps, keys};
    Tags tags{limits, quotas};
    Staging staging{limits};
    Timeline timeline{limits, keys, history, tags};
    Transaction transaction{keys, locks, sessions};
    KeyDelays delays;
    SessionCleanup cleanup{limits, sessions, locks, keys, delays};
    AccessEnforcer enforcer{registry, sessions, locks, keys, cleanup};
};

}  // namespace gavel::statemachine
