#pragma once

#include <string>
#include <string_view>

#include "statemachine/outcomes.h"

// Explains why the state machine rejects a membership change. A plan and the error response of the
// change itself use the same words.
namespace gavel::core {

std::string refusal_text(const statemachine::MembersRefused& outcome);
std::string refusal_text(const statemachine::EpochMismatch& outcome);

// Returns a code such as "name-taken". The codes are part of the API.
std::string_view reason_code(statemachine::MembersRefused::Reason reason);

}  // namespace gavel::core
