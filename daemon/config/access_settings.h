#pragma once

#include <vector>

#include "daemon/config/setting.h"

namespace gavel::daemon {

// Returns the options for access control and auditing.
std::vector<Setting> access_settings();

}  // namespace gavel::daemon
