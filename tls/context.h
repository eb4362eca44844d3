#pragma once

#include <openssl/types.h>

#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "tls/files.h"

namespace gavel::tls {

// Verifies the peer's chain during a handshake. A connection whose context has a trust store must
// set one as the application data of its SSL object.
class ChainVerifier {
public:
    virtual ~ChainVerifier() = default;
    virtual std::optional<ChainError> verify_chain(Chain chain) = 0;
};

// Creates a context with the protocol versions, ciphers and certificates for new connections.
// `key_pair` and `trust` may be null. An error about the key pair names `certificate_file`.
Result<std::shared_ptr<SSL_CTX>, ConfigError> make_context(Party other, const KeyPair* key_pair,
                                                           const TrustStore* trust,
                                                           const File& certificate_file);

// Runs a handshake in memory, as a client that trusts the CA. It fails if this system cannot sign
// with the key, or if the chain is too long. An error completes a sentence that begins with the
// name of the certificate file.
std::optional<ConfigError> test_handshake(SSL_CTX* context);

// Returns OpenSSL's description of one of its error codes.
std::string openssl_reason(unsigned long error);

}  // namespace gavel::tls
