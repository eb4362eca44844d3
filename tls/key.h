#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>

#include "base/address.h"
#include "base/result.h"

namespace gavel::tls {

// A private key. It never changes, so copies share it.
class Key {
public:
    // ECDSA on P-256: every TLS client knows it, and a server signs with it far faster than with
    // RSA.
    static Key generate();
    // The one key of a PEM text, which may hold certificates, too. Errors as of read_pem().
    static Result<Key, ConfigError> read(std::string_view pem);

    // TLS 1.3 signs with RSA, EdDSA and three curves only.
    bool suits_tls() const;
    std::string pem() const;
    EVP_PKEY* native() const { return key_.get(); }

private:
    explicit Key(EVP_PKEY* adopted);

    std::shared_ptr<EVP_PKEY> key_;
};

}  // namespace gavel::tls
