#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/tls_options.h"
#include "base/address.h"
#include "base/result.h"
#include "tls/token.h"

// The options of TLS, access control and auditing.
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

// Reads the token file of an option only once, because it may be a pipe. Copies share the result.
class TokenReader {
public:
    using Token = Result<std::string, ConfigError>;

    explicit TokenReader(const char* option) : option_(option) {}

    // SIGTERM and SIGINT terminate the process while it waits for a pipe here.
    const Token& read(const std::string& path) const;

private:
    const char* option_;
    std::shared_ptr<std::optional<Token>> token_ = std::make_shared<std::optional<Token>>();
};

// The options for access control and auditing. A path is empty if its option was not given.
struct AccessConfig {
    bool is_required{};
    std::string first_token_file{};
    std::optional<tls::TokenDigest> first_token_digest{};
    std::string join_token_file{};
    TokenReader first_token{"--first-token-file"};
    TokenReader join_token{"--join-token-file"};
    std::string audit_file{};
    bool audit_is_required = true;
    std::string socket_group{};  // This is a name or a number.
};

}  // namespace gavel::daemon
