#pragma once

#include <openssl/types.h>

#include <memory>

#include "base/result.h"
#include "tls/files.h"

namespace gavel::tls {

// The versions, ciphers and certificates that connections are made with. `proof` and `trust` may
// be null. An error is the rest of a sentence that begins with the name of the certificate's file.
Result<std::shared_ptr<SSL_CTX>, ConfigError> make_context(Party other, const Proof* proof,
                                                           const Trust* trust);

}  // namespace gavel::tls
