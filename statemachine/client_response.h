#pragma once

#include <optional>

#include "statemachine/machine.h"

namespace gavel::statemachine {

// A retried request is not executed again, and gets the stored outcome of its first execution. Most
// outcomes describe the past and stay true, but a lock grant and an ephemeral key are temporary.
// Once they are gone, this function returns the outcome to send instead. It returns nothing while
// the first outcome is still true.
//
// This is not part of Machine::apply(). A command must change the state identically on members of
// every version, whereas the response to a client may improve between versions.
std::optional<Outcome> superseding_outcome(const Machine& state, const Command& command,
                                           const Outcome& first);

// Holds the response to a command that was executed or recognised as a retry.
struct ClientResponse {
    Outcome outcome{};
    Revision as_of{};      // The outcome was true at this revision, and reflects nothing later.
    bool is_superseded{};  // The outcome reports that the first execution's result is gone.
};
ClientResponse client_response(const Machine& state, const Command& command,
                               const Applied& applied);

}  // namespace gavel::statemachine
