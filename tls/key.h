#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>

#include "base/address.h"
#include "base/result.h"

namespace gavel::tls {

// A private key. It is immutable, so copies share it.
class Key {
public:
    // Generates an ECDSA key on P-256. Every TLS client supports it, and it signs far faster than
    // RSA.
    static Key generate();
    // Returns the only key of a PEM text, which may also contain certificates. Errors have the form
    // of read_pem().
    static Result<Key, ConfigError> read(std::string_view pem);

    // TLS 1.3 signs only with RSA, EdDSA and three elliptic curves.
    bool suits_tls() const;
    std::string pem() const;
    EVP_PKEY* native() const { return key_.get(); }

private:
    explicit Key(EVP_PKEY* adopted);

    std::shared_ptr<EVP_PKEY> key_;
};

}  // namespace gavel::tls
