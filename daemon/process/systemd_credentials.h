#pragma once

#include "daemon/tls/tls_config.h"

namespace gavel::daemon {

// From version 256 on, systemd hides a unit's credentials from its ExecReload= commands. Returns
// whether a TLS file is such a credential. Checking it would say little anyway, because systemd
// copies it again at the next start.
bool uses_hidden_credentials(const TlsConfig& tls);

}  // namespace gavel::daemon
