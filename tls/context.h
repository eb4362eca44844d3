#pragma once

#include <openssl/types.h>

#include <memory>
#include <optional>

#include "base/result.h"
#include "tls/files.h"

namespace gavel::tls {

// The versions, ciphers and certificates that connections are made with. `proof` and `trust` may
// be null. An error is the rest of a sentence that begins with the name of the certificate's file.
Result<std::shared_ptr<SSL_CTX>, ConfigError> make_context(Party other, const Proof* proof,
                                                           const Trust* trust);

// Why a client like ours could not shake hands with that context, if it trusted the CA. Errors as
// above. A key may be of a kind that this system does not sign with, or a chain too long.
std::optional<ConfigError> try_to_serve(SSL_CTX* context);

}  // namespace gavel::tls
