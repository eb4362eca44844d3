#pragma once

#include <vector>

#include "daemon/config/settings.h"

namespace gavel::daemon {

// The options of the listener that speaks Consul's API.
std::vector<Setting> consul_settings();

}  // namespace gavel::daemon
