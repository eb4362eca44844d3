#pragma once

#include <openssl/types.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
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

// A certificate, followed by the certificates that lead to its CA.
using Chain = std::vector<Certificate>;

// The role that the other side of a connection must have.
enum class Party : std::uint8_t { server, client, member };

struct TrustRules {
    Party party{};
    // A certificate must have one of these names, unless the list is empty.
    std::vector<std::string> names{};
    std::chrono::seconds grace{};  // A certificate is accepted for this long after it expires.
};

// The reason why a chain is rejected.
// This is one of OpenSSL's X509_V_ERR_… codes, and selects the alert for the peer.
struct ChainError {
    int code{};
    std::string what{};  // This completes a sentence that begins with "its certificate".
};

ChainError revoked();

// Verifies certificate chains against CAs and revocation lists. It is immutable, so any thread may
// use it.
class TrustStore {
public:
    enum class DateCheck : std::uint8_t { enforce, ignore };

    // If `authorities` is empty, the store uses the system's CAs.
    TrustStore(std::vector<Certificate> authorities, std::vector<RevocationList> lists,
               TrustRules rules);

    // Returns the path from the chain's first certificate to a trusted CA. The revocation lists of
    // `other` also apply.
    Result<Chain, ChainError> verify(const Chain& chain, DateCheck dates,
                                     const TrustStore* other = nullptr) const;
    // Returns whether a list revokes a certificate of the path, or one of the `known` CAs that is
    // above the path or shares a key with one of its CAs.
    bool revokes(const Chain& path, const std::vector<Certificate>& known) const;

    const std::vector<Certificate>& authorities() const { return authorities_; }
    const std::vector<RevocationList>& lists() const { return lists_; }
    const TrustRules& rules() const { return rules_; }

private:
    Result<Chain, ChainError> find_path(const Chain& chain, DateCheck dates) const;
    bool is_revoked(const Chain& path, const TrustStore* other) const;
    Result<Chain, ChainError> find_path_in(X509_STORE* store, const Chain& chain,
                                           DateCheck dates) const;

    std::vector<Certificate> authorities_;
    std::vector<RevocationList> lists_;
    TrustRules rules_;
    // No store contains two CAs with the same name. OpenSSL may try only the first, and an old and
    // a new CA often share their name.
    std::vector<std::shared_ptr<X509_STORE>> stores_{};
};

// Verifies a chain at one port of a member. `other_port` is the trust store of the member's other
// port, or null. A member's certificate is accepted at the client port, a client CA cannot issue a
// member's certificate, and a revocation at either port applies to both.
Result<Chain, ChainError> verify_at_port(const TrustStore& own, const TrustStore* other_port,
                                         const Chain& chain, TrustStore::DateCheck dates);

}  // namespace gavel::tls
