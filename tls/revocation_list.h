#pragma once

#include <openssl/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tls/certificate.h"

namespace gavel::tls {

// The certificates that a CA has taken back (RFC 5280, section 5). Copies share it.
class RevocationList {
public:
    // All lists of a PEM text, which may be none. Errors as of read_pem().
    static Result<std::vector<RevocationList>, ConfigError> read_all(std::string_view pem);

    bool holds(const Certificate& certificate) const;
    // By the name alone: an old and a new CA may share one.
    bool claims_to_be_of(const Certificate& authority) const;
    bool is_signed_by(const Certificate& authority) const;
    bool is_signed_by_any(const std::vector<Certificate>& authorities) const;
    bool operator==(const RevocationList& other) const;
    // When the CA has promised the next one.
    std::optional<Date> due() const;

    std::string origin{};  // Where it was read, for messages.

private:
    explicit RevocationList(X509_CRL* adopted);

    std::shared_ptr<X509_CRL> list_;
};

}  // namespace gavel::tls
