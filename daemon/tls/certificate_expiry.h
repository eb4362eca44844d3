#pragma once

#include "api/tls_options.h"
#include "tls/keyring.h"

namespace gavel::daemon {

// Returns true from 14 days before the expiry, or in the last quarter of the validity period if
// that is shorter.
bool is_expiring(tls::Validity validity, tls::Date now);

// Adds the expiry date of each file to `status`, and an alarm for each date that needs the
// operator's attention.
void add_expiry_status(const tls::Credentials& credentials, tls::Date now, api::TlsStatus& status);

}  // namespace gavel::daemon
