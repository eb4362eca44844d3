#pragma once

#include "core/gateway.h"

namespace gavel::api::consul {

// Whether the member's check serfHealth passes.
bool is_alive(const core::Status& status, const core::MemberView& view);

}  // namespace gavel::api::consul
