#pragma once

#include <optional>

#include "statemachine/machine.h"

namespace gavel::statemachine {

// A repeated request does nothing, and its outcome is that of the first try, which is kept. Most
// outcomes tell what was done, and stay true. But a lock that was granted, and a key that goes with
// its session, are there for a time only. Once that is over this is what to answer instead; none:
// the first outcome is true still.
//
// For whoever answers a client, and not for Machine::apply: what a command does to the state is the
// same on members of every version, what a client is told about it may become better.
std::optional<Outcome> over_since(const Machine& state, const Command& command,
                                  const Outcome& first);

// What to answer to a command that was executed, for the first time or again.
struct Told {
    Outcome outcome{};
    Revision as_of{};  // All of it was true then, and it tells of nothing later.
    bool over{};       // The outcome says that what the first execution gave is over.
};
Told told(const Machine& state, const Command& command, const Applied& applied);

}  // namespace gavel::statemachine
