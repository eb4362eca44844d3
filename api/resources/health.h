#pragma once

#include <string>

#include "api/call.h"

namespace gavel::api {

// Returns the document of GET /v1/health for a member that has a state. No field changes merely
// because time passes, so the notification stream can send it only when it differs.
std::string health_json(const Call& call, const core::Status& status);

}  // namespace gavel::api
