#pragma once

#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "daemon/config/setting.h"

namespace gavel::daemon {

std::vector<Setting> tls_settings();

// Rejects missing or contradictory TLS options, and listeners that are open to other hosts without
// protection. It reads no file.
Result<void, ConfigError> check_tls(const Options& options);

}  // namespace gavel::daemon
