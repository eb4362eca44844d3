#pragma once

#include <vector>

#include "daemon/config/setting.h"

namespace gavel::daemon {

// Returns the options of the Consul-compatible API.
std::vector<Setting> consul_settings();

}  // namespace gavel::daemon
