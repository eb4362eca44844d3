#pragma once

#include <openssl/types.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "tls/certificate.h"
#include "tls/revocation_list.h"

namespace gavel::tls {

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

}  // namespace gavel::tls
