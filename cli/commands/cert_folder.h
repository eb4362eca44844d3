#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/arguments/complaint.h"
#include "tls/authority.h"

namespace gavel::cli {

// Each has a CA of its own, so that no client's certificate can pass for a member's.
enum class CertRole { member, client };

struct CertOrder {
    CertRole role{};
    tls::Subject subject{};  // A renewal without hosts keeps those of the old certificate.
    tls::Validity validity{};
    bool renew{};
};

struct MadeCert {
    tls::Certificate certificate;
    std::string file{};
    std::string key_file{};
};

// The folder of `gavel cert`. No key in it is ever replaced, and commands in one folder take turns.
Result<std::vector<MadeCert>, Complaint> make_authorities(const std::filesystem::path& folder,
                                                          tls::Validity validity);
// The certificate ends with its CA at the latest. A renewal keeps the key, so that one file changes
// and no reader meets a certificate beside the wrong key.
Result<MadeCert, Complaint> make_certificate(const std::filesystem::path& folder, CertOrder order,
                                             tls::Date now);

}  // namespace gavel::cli
