#pragma once

#include <openssl/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tls/certificate.h"

namespace gavel::tls {

// The certificates that a CA has revoked (RFC 5280, section 5). Copies share the list.
class RevocationList {
public:
    // Returns all lists of a PEM text, which may have none. Errors have the form of read_pem().
    static Result<std::vector<RevocationList>, ConfigError> read_all(std::string_view pem);

    bool contains(const Certificate& certificate) const;
    // Compares only the issuer's name, which an old and a new CA may share.
    bool has_issuer_name_of(const Certificate& authority) const;
    bool is_signed_by(const Certificate& authority) const;
    bool is_signed_by_any(const std::vector<Certificate>& authorities) const;
    bool operator==(const RevocationList& other) const;
    // Returns the date by which the CA has promised the next list.
    std::optional<Date> next_update() const;

    std::string origin{};  // This names the list's file in messages.

private:
    explicit RevocationList(X509_CRL* adopted);

    std::shared_ptr<X509_CRL> list_;
};

}  // namespace gavel::tls
