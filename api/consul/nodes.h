#pragma once

#include "core/gateway.h"

namespace gavel::api::consul {

// Returns whether the member's serfHealth check passes.
bool is_alive(const core::Status& status, const core::MemberView& view);

}  // namespace gavel::api::consul
