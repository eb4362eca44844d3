#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/complaint.h"
#include "tls/authority.h"

namespace gavel::cli {

// Each role has its own CA, so that a client's certificate cannot pass for a member's.
enum class CertRole { member, client };

struct CertRequest {
    CertRole role{};
    tls::Subject subject{};  // A renewal without hosts keeps those of the old certificate.
    tls::Validity validity{};
    bool renew{};
};

struct IssuedCert {
    tls::Certificate certificate;
    std::string file{};
    std::string key_file{};
};

// Creates both CAs in `folder`. No key in that directory is ever replaced, and commands that use
// the same directory run one at a time.
Result<std::vector<IssuedCert>, Complaint> make_authorities(const std::filesystem::path& folder,
                                                            tls::Validity validity);
// The certificate expires no later than its CA. A renewal keeps the key, so that only one file
// changes and no reader finds a certificate with the wrong key.
Result<IssuedCert, Complaint> make_certificate(const std::filesystem::path& folder,
                                               CertRequest request, tls::Date now);

}  // namespace gavel::cli
