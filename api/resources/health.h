#pragma once

#include <string>

#include "api/call.h"

namespace gavel::api {

// The document of GET /v1/health, of a member that has a state. It has no field that changes by the
// mere passing of time, so a pulse can tell it only when it differs.
std::string health_json(const Call& call, const core::Status& status);

}  // namespace gavel::api
