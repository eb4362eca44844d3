#pragma once

#include <optional>

#include "api/call.h"
#include "api/problem.h"

// This is the part of stage 1 (see write.h) that must wait for the command's outcome.
namespace gavel::api {

// Returns the problem to respond with if the command was denied, or if the caller may no longer see
// its outcome. It also records an exceeded limit of the caller's identity for the audit log.
std::optional<Problem> reauthorise(Call& call, const core::Executed& executed);

}  // namespace gavel::api
