#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "tls/authority.h"

namespace gavel::cli {

class Command;

inline constexpr std::size_t cert_hosts_max = 100;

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

void add_days_option(Command& command, std::optional<std::uint64_t>& days,
                     const std::string& subject, std::uint64_t default_days);
tls::Validity validity_for(tls::Date now, std::uint64_t days);

// This accepts the same `file` as read_input().
std::vector<tls::Certificate> read_certificates(const std::string& file);

// Creates both CAs in `folder`. No key in that directory is ever replaced, and commands that use
// the same directory run one at a time.
std::vector<IssuedCert> make_authorities(const std::filesystem::path& folder,
                                         tls::Validity validity);
// The certificate expires no later than its CA. A renewal keeps the key, so that only one file
// changes and no reader finds a certificate with the wrong key.
IssuedCert make_certificate(const std::filesystem::path& folder, CertRequest request,
                            tls::Date now);

}  // namespace gavel::cli
