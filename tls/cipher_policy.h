#pragma once

#include <openssl/types.h>

#include <optional>

#include "tls/files.h"

namespace gavel::tls {

// A new context has the protocol versions, ciphers and security level of the system's openssl.cnf.
// This removes what Gavel does not accept from `other`, and never adds anything. It fails if no
// cipher remains.
std::optional<ConfigError> narrow_system_policy(SSL_CTX* context, Party other);

}  // namespace gavel::tls
