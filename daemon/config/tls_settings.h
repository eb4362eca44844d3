#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "api/tls_options.h"
#include "base/address.h"
#include "base/result.h"

namespace gavel::daemon {

struct Options;
struct Setting;

// The TLS of one port, as options give it. An empty path was not given.
struct PortTls {
    std::optional<api::TlsMode> given_mode{};
    std::string certificate{};
    std::string key{};
    std::string authorities{};
    std::string revocations{};

    api::TlsMode mode() const {
        return given_mode.value_or(certificate.empty() ? api::TlsMode::off : api::TlsMode::require);
    }
};

// docs/security.md tells what each option does.
struct TlsSettings {
    PortTls clients{};
    std::optional<bool> given_needs_certificate{};
    PortTls peers{};
    std::vector<std::string> peer_names{};
    std::chrono::milliseconds peer_grace{};
    std::string join_authorities{};
    std::string advertised_host{};  // Empty unless --advertise was given with https://.

    bool needs_certificate() const {
        return given_needs_certificate.value_or(!clients.authorities.empty());
    }
};

std::vector<Setting> tls_settings();

// What is missing or contradicts, also of a listener that is open to everybody. It reads no file.
Result<void, ConfigError> check_tls(const Options& options);

}  // namespace gavel::daemon
