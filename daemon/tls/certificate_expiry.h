#pragma once

#include "api/tls_options.h"
#include "tls/keyring.h"

namespace gavel::daemon {

// 14 days before its end, or in the last quarter of a shorter life.
bool is_near_its_end(tls::Validity validity, tls::Date now);

// Adds when the certificates of each file end, and an alarm for each date that needs the operator.
void add_endings(const tls::Credentials& credentials, tls::Date now, api::TlsStatus& status);

}  // namespace gavel::daemon
