#pragma once

#include <optional>
#include <string_view>

#include "api/json/json.h"
#include "api/problem.h"
#include "statemachine/state.h"
#include "statemachine/types.h"

namespace gavel::api {

// Parses a field of an acquire request that is not one of its `own_fields`. The error for an
// unknown field lists the valid fields of both kinds.
std::optional<Problem> parse_lock_detail(const JsonField& field, std::string_view own_fields,
                                         statemachine::LockDetails& into);

// Writes the details into the open object of a holder or a waiter.
void write_lock_details(JsonWriter& json, const statemachine::LockDetails& details);

// Writes nothing unless an operator has asked the session to release its locks.
void write_dismissal(JsonWriter& json, const statemachine::Session& session);

}  // namespace gavel::api
