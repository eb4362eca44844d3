#pragma once

#include <optional>
#include <string_view>

#include "api/json/json.h"
#include "api/problem.h"
#include "statemachine/state.h"
#include "statemachine/types.h"

namespace gavel::api {

// Reads a field of an acquire's body that is none of the acquire's `own_fields`. An unknown field
// is refused with the names of both kinds.
std::optional<Problem> read_lock_detail(const JsonField& field, std::string_view own_fields,
                                        statemachine::LockDetails& into);

// Writes the details into the open object of a holder or a waiter.
void write_lock_details(JsonWriter& json, const statemachine::LockDetails& details);

// Nothing, unless an operator has asked the session to let go.
void write_dismissal(JsonWriter& json, const statemachine::Session& session);

}  // namespace gavel::api
