#pragma once

#include "statemachine/legacy/level_1.h"
#include "statemachine/levels.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Initialises the globals that the levels above `globals.level`, up to `target`, introduce.
// `revision` is that of the command that raises the level.
inline void initialise_new_globals(Globals& globals, FormatLevel target, Revision revision) {
    if (level_1::applies(globals.level)) {
        globals.elapsed = globals.time;
        globals.claimable_from = globals.next_member;
    }
    if (globals.level < consul_level && target >= consul_level) {
        globals.keys_changed = globals.sessions_changed = revision;
    }
}

}  // namespace gavel::statemachine
