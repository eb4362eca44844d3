#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "api/tls_options.h"

namespace gavel::daemon {

// The TLS options of one port. A path is empty if its option was not given.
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

// The TLS options of a member. docs/security.md describes each of them.
struct TlsConfig {
    PortTls clients{};
    std::optional<bool> given_needs_certificate{};
    PortTls peers{};
    std::vector<std::string> peer_names{};
    std::chrono::milliseconds peer_grace{};
    std::string join_authorities{};
    std::string advertised_host{};  // This is empty unless --advertise was given with https://.

    bool needs_certificate() const {
        return given_needs_certificate.value_or(!clients.authorities.empty());
    }
};

}  // namespace gavel::daemon
