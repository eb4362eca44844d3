// The settings of TLS, access control and auditing, and the checks of their combination.
#include <algorithm>
#include <utility>

#include "api/access/audit.h"
#include "api/durations.h"
#include "base/utf8.h"
#include "daemon/config/settings.h"
#include "tls/pem.h"
#include "tls/token.h"

namespace gavel::daemon {
namespace {

using api::TlsMode;

constexpr std::chrono::hours grace_max{30 * 24};

Binding bind_tls_mode(PortTls& port) {
    return bind_enum(port.given_mode, {TlsMode::off, TlsMode::prefer, TlsMode::require});
}

OptionError check_tls_path(const std::string& text) {
    // An empty path, for example from an unset variable, would disable a check.
    if (text.empty() || text.contains('\0')) return "expected a path";
    if (tls::holds_pem(text)) return "expected the path of a file, not its content";
    return valid_utf8(text) ? OptionError() : "expected a path in UTF-8";
}

Binding bind_tls_file(std::string& path) { return bind_text("FILE", path, check_tls_path); }

bool is_usable_name(const std::string& text) {
    return !text.empty() && !text.contains('\0') && valid_utf8(text);
}

OptionError check_access_path(const std::string& text) {
    if (tls::redact_secrets(text) != text)
        return "expected the path of a file, not the token itself";
    return is_usable_name(text) ? OptionError() : "expected a path in UTF-8";
}

OptionError check_socket_group(const std::string& text) {
    return is_usable_name(text) ? OptionError() : "expected the name or ID of a group";
}

OptionError set_peer_names(TlsConfig& tls, const std::string& text) {
    tls.peer_names = split_list(text);
    const auto& names = tls.peer_names;
    if (names.empty() || std::ranges::contains(names, "")) {
        return "expected comma-separated certificate names";
    }
    return std::nullopt;
}

OptionError set_peer_grace(TlsConfig& tls, const std::string& text) {
    const auto grace = api::parse_duration(text);
    if (!grace || *grace > grace_max) return "expected a duration from 0s to 720h, such as 72h";
    tls.peer_grace = *grace;
    return std::nullopt;
}

OptionError set_first_token_digest(AccessConfig& access, const std::string& text) {
    access.first_token_digest = tls::parse_token_digest(text);
    if (access.first_token_digest) return std::nullopt;
    return "expected 16 and 64 hexadecimal digits with a colon between them";
}

struct Requirement {
    bool is_unmet;
    const char* message;
};

// An option without effect would make the operator rely on a check that does not run. It is
// accepted only with an explicit "off".
std::optional<ConfigError> check_requirements(const TlsConfig& tls, bool joins_by_tls) {
    const auto lacks_certificate = [](const PortTls& port, bool has_more) {
        const bool is_wanted = port.given_mode || has_more || !port.key.empty() ||
                               !port.authorities.empty() || !port.revocations.empty();
        return is_wanted && port.given_mode != TlsMode::off && port.certificate.empty();
    };
    const bool clients_on = tls.clients.mode() != TlsMode::off;
    const bool has_client_rules = tls.given_needs_certificate || !tls.clients.revocations.empty();
    const bool has_peer_rules = !tls.peer_names.empty() || tls.peer_grace.count() > 0;
    for (const auto& [is_unmet, message] : {
             Requirement{lacks_certificate(tls.clients, has_client_rules),
                         "--tls-cert is required for TLS with clients"},
             Requirement{clients_on && has_client_rules && tls.clients.authorities.empty(),
                         "--tls-client-ca is required for --tls-client and --tls-client-crl"},
             Requirement{lacks_certificate(tls.peers, has_peer_rules),
                         "--peer-cert is required for TLS between members"},
             Requirement{tls.peers.mode() != TlsMode::off && tls.peers.authorities.empty(),
                         "--peer-ca is required, because members verify each other's certificates"},
             Requirement{!tls.join_authorities.empty() && !joins_by_tls,
                         "--join-ca requires --join https://…"},
         }) {
        if (is_unmet) return ConfigError{message};
    }
    return std::nullopt;
}

struct OpenListener {
    std::string flag{};
    std::string address{};
    std::string reason{};
};

std::vector<OpenListener> open_listeners(const Options& options) {
    const TlsConfig& tls = options.tls;
    std::vector<OpenListener> open;
    const auto add = [&](const char* flag, const Address& address, const PortTls& port,
                         bool authenticates) {
        const char* reason =
            "clients need no certificate (--tls-client-ca) or token (--require-access)";
        if (port.mode() == TlsMode::off) reason = "TLS is off";
        if (port.mode() == TlsMode::prefer) reason = "plaintext connections are accepted";
        if (!is_loopback(address) && (port.mode() != TlsMode::require || !authenticates))
            open.push_back({flag, to_string(address), reason});
    };
    const bool knows_clients = tls.needs_certificate() || options.access.is_required;
    add("--listen", options.listen, tls.clients, knows_clients);
    if (options.consul_listen)
        add("--consul-listen", *options.consul_listen, tls.clients, knows_clients);
    add("--peer-listen", options.peer_listen, tls.peers, true);
    return open;
}

}  // namespace

std::vector<Setting> tls_settings(TlsConfig& tls) {
    return {
        {"tls",
         "TLS mode for client connections. prefer accepts both TLS and plaintext. Default: require "
         "if --tls-cert is set, otherwise off.",
         bind_tls_mode(tls.clients)},
        {"tls-cert",
         "PEM file with the certificate presented to clients, followed by its intermediate CAs.",
         bind_tls_file(tls.clients.certificate)},
        {"tls-key",
         "PEM file with the private key for --tls-cert. Default: the file of --tls-cert.",
         bind_tls_file(tls.clients.key)},
        {"tls-client-ca",
         "PEM file with the CAs that verify client certificates (mTLS). Default: client "
         "certificates are not requested.",
         bind_tls_file(tls.clients.authorities)},
        {"tls-client-crl",
         "PEM file with revocation lists for client certificates. Requires --tls-client-ca.",
         bind_tls_file(tls.clients.revocations)},
        {"tls-client",
         "Whether clients must present a certificate. Use optional for clients that have only an "
         "access token. Default: required if --tls-client-ca is set.",
         bind_choice(tls.given_needs_certificate, {{"optional", false}, {"required", true}})},
        {"peer-tls",
         "TLS mode for connections between members. prefer accepts both TLS and plaintext. "
         "Default: require if --peer-cert is set, otherwise off.",
         bind_tls_mode(tls.peers)},
        {"peer-cert",
         "PEM file with the certificate presented to other members, followed by its intermediate "
         "CAs.",
         bind_tls_file(tls.peers.certificate)},
        {"peer-key",
         "PEM file with the private key for --peer-cert. Default: the file of --peer-cert.",
         bind_tls_file(tls.peers.key)},
        {"peer-ca",
         "PEM file with the CAs that verify the certificates of other members. Required for TLS "
         "between members.",
         bind_tls_file(tls.peers.authorities)},
        {"peer-crl", "PEM file with revocation lists for the certificates of members.",
         bind_tls_file(tls.peers.revocations)},
        {"peer-names",
         "Certificate names that are accepted as members. Set it if --peer-ca also signs other "
         "certificates. Default: any name.",
         {"NAME,…", with_field(tls, set_peer_names),
          [&tls] { return join_list(tls.peer_names, ","); }}},
        {"peer-cert-grace",
         "Time for which a member's expired certificate is still accepted, up to 720h. Default: "
         "0s.",
         {"DURATION", with_field(tls, set_peer_grace),
          [&tls] {
              return tls.peer_grace.count() == 0 ? "" : api::format_duration(tls.peer_grace);
          }}},
        {"join-ca",
         "PEM file with the CAs that verify the servers of --join https://…. Default: --peer-ca, "
         "otherwise the system's CAs.",
         bind_tls_file(tls.join_authorities)},
    };
}

std::vector<Setting> access_settings(AccessConfig& access, api::AccessOptions& http) {
    return {
        {"require-access",
         "Serve clients only while access control is enabled and anonymous access is restricted. A "
         "new cluster starts with access control enabled.",
         bind_switch(access.is_required)},
        {"socket-group",
         "Name or ID of a group whose users are administrators on the Unix socket, like root. "
         "Default: none.",
         bind_text("GROUP", access.socket_group, check_socket_group)},
        {"first-token-file",
         "File with the access token for admin, the first administrator of a new cluster. Requires "
         "--require-access.",
         bind_text("FILE", access.first_token_file, check_access_path)},
        {"first-token-digest",
         "Like --first-token-file, but gives only the token's ID and the SHA-256 of its secret, as "
         "gavel init writes them.",
         {"ID:SHA256", with_field(access, set_first_token_digest),
          [&digest = access.first_token_digest] { return digest ? to_string(*digest) : ""; }}},
        {"join-token-file",
         "File with the join token for --join, as created by gavel member invite.",
         bind_text("FILE", access.join_token_file, check_access_path)},
        {"audit-file",
         "File to which audit records are appended. SIGHUP reopens it. Default: the member's log "
         "output.",
         bind_text("FILE", access.audit_file, check_access_path)},
        {"audit-writes",
         "Audit every write, in addition to denied requests and administrative actions.",
         bind_switch(http.audits_writes)},
        {"audit-required",
         "Reject requests that must be audited while the audit log cannot be written. With false, "
         "they are executed, and their records may be lost.",
         bind_switch(access.audit_is_required)},
        {"trusted-proxies",
         "IP addresses or ranges, such as 10.0.0.0/24, of proxies whose X-Forwarded-For header is "
         "trusted in audit records. Default: none.",
         bind_list("ADDRESS,…", http.proxies, api::is_address_range,
                   "expected comma-separated IP addresses or ranges, such as 10.0.0.0/24")},
    };
}

Result<void, ConfigError> check_tls(const Options& options) {
    const TlsConfig& tls = options.tls;
    if (auto unmet = check_requirements(tls, options.joins_by_tls)) return *std::move(unmet);
    const auto open = open_listeners(options);
    if (open.empty() || options.insecure_listen) return {};
    const auto& [flag, address, reason] = open.front();
    return ConfigError{flag + ": other hosts can reach " + address + ", and " + reason +
                       "; secure the listener (docs/security.md), or add --insecure-listen if the "
                       "network is trusted"};
}

std::vector<Alarm> open_listener_alarms(const Options& options) {
    std::vector<Alarm> alarms;
    for (const auto& [flag, address, reason] : open_listeners(options)) {
        alarms.push_back(make_alarm(AlarmCode::listener_open,
                                    {{"option", flag}, {"address", address}, {"reason", reason}}));
    }
    return alarms;
}

}  // namespace gavel::daemon
