#pragma once

#include <optional>

#include "api/problem.h"
#include "statemachine/access/access_state.h"

// These functions refuse names that are valid but almost certainly mistakes, such as "app/ " or
// "app/+/db", because they would silently grant nothing. Earlier versions stored such names, so a
// document may keep the ones that its stored version has.
namespace gavel::api {

std::optional<Problem> reject_mistaken_names(const statemachine::Policy& policy,
                                             const statemachine::AccessState& stored);
std::optional<Problem> reject_mistaken_names(const statemachine::Identity& identity,
                                             const statemachine::AccessState& stored);

}  // namespace gavel::api
