#pragma once

#include "core/gateway.h"

namespace gavel::api::consul {

// Whether the member's check serfHealth passes.
bool is_alive(const Status& status, const MemberView& view);

}  // namespace gavel::api::consul
