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

// A party's own certificate, then those that lead to its CA.
using Chain = std::vector<Certificate>;

// What the other end of a connection has to be.
enum class Party : std::uint8_t { server, client, member };

struct TrustRules {
    Party party{};
    std::vector<std::string> names{};  // A certificate must have one of them. None: any will do.
    std::chrono::seconds grace{};      // A certificate counts so long after its end.
};

// Why a chain is refused.
struct Distrust {
    int code{};  // One of OpenSSL's X509_V_ERR_…, which decides what the other end is told.
    std::string what{};  // The rest of a sentence that begins with "its certificate".
};

Distrust revoked();

// Decides whose certificates count. It never changes; from any thread.
class Trust {
public:
    enum class Dates : std::uint8_t { count, are_ignored };

    // Without authorities it takes those of the system.
    Trust(std::vector<Certificate> authorities, std::vector<RevocationList> lists,
          TrustRules rules);

    // Gives the path from the chain's first certificate to the CA that vouches for it. The lists
    // of `other` count, too.
    Result<Chain, Distrust> judge(const Chain& chain, Dates dates,
                                  const Trust* other = nullptr) const;
    // Whether a list takes back a certificate of that path, or one of the `known` CAs that is
    // above it or has the key of one of its CAs.
    bool revokes(const Chain& path, const std::vector<Certificate>& known) const;

    const std::vector<Certificate>& authorities() const { return authorities_; }
    const std::vector<RevocationList>& lists() const { return lists_; }
    const TrustRules& rules() const { return rules_; }

private:
    Result<Chain, Distrust> path_of(const Chain& chain, Dates dates) const;
    bool is_revoked(const Chain& path, const Trust* other) const;
    Result<Chain, Distrust> path_in(X509_STORE* store, const Chain& chain, Dates dates) const;

    std::vector<Certificate> authorities_;
    std::vector<RevocationList> lists_;
    TrustRules rules_;
    // None has two CAs of one name: OpenSSL may try only the first, and an old and a new CA often
    // share their name.
    std::vector<std::shared_ptr<X509_STORE>> stores_{};
};

}  // namespace gavel::tls
