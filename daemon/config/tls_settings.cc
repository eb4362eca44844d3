#include "daemon/config/tls_settings.h"

#include <algorithm>
#include <utility>

#include "api/durations.h"
#include "base/text_format.h"
#include "base/utf8.h"
#include "tls/pem.h"

namespace gavel::daemon {
namespace {

using api::TlsMode;
using ParseError = std::optional<std::string>;
using Port = PortTls TlsConfig::*;

constexpr std::chrono::hours grace_max{30 * 24};

Setting mode_setting(std::string name, const std::string& help, Port port) {
    return {.name = std::move(name),
            .type = "off|prefer|require",
            .help = help,
            .set = [port](Options& options, const std::string& text) -> ParseError {
                for (const TlsMode mode : {TlsMode::off, TlsMode::prefer, TlsMode::require}) {
                    if (text != to_string(mode)) continue;
                    (options.tls.*port).given_mode = mode;
                    return std::nullopt;
                }
                return "expected off, prefer or require";
            },
            .show =
                [port](const Options& options) {
                    const auto& given = (options.tls.*port).given_mode;
                    return std::string(given ? to_string(*given) : "");
                }};
}

// `field` returns a reference to the path in a TlsConfig.
template <class Field>
Setting file_setting(const std::string& name, const std::string& help, Field field) {
    return {.name = name,
            .type = "FILE",
            .help = help,
            .set = [field](Options& options, const std::string& text) -> ParseError {
                // An empty path, for example from an unset variable, would disable a check.
                if (text.empty() || text.find('\0') != std::string::npos) return "expected a path";
                if (tls::holds_pem(text)) return "expected the path of a file, not its content";
                if (!valid_utf8(text)) return "expected a path in UTF-8";
                field(options.tls) = text;
                return std::nullopt;
            },
            .show = [field](const Options& options) { return field(options.tls); }};
}

Setting port_file(const std::string& name, const std::string& help, Port port,
                  std::string PortTls::*file) {
    return file_setting(
        name, help, [ port, file ](auto& tls) -> auto& { return tls.*port.*file; });
}

ParseError set_tls_client(Options& options, const std::string& text) {
    if (text != "optional" && text != "required") return "expected optional or required";
    options.tls.given_needs_certificate = text == "required";
    return std::nullopt;
}

std::string show_tls_client(const Options& options) {
    const auto& given = options.tls.given_needs_certificate;
    return !given ? "" : *given ? "required" : "optional";
}

ParseError set_peer_names(Options& options, const std::string& text) {
    options.tls.peer_names = split_list(text);
    const auto& names = options.tls.peer_names;
    if (names.empty() || std::ranges::find(names, "") != names.end()) {
        return "expected comma-separated certificate names";
    }
    return std::nullopt;
}

ParseError set_peer_grace(Options& options, const std::string& text) {
    const auto grace = api::parse_duration(text);
    if (!grace || *grace > grace_max) return "expected a duration from 0s to 720h, such as 72h";
    options.tls.peer_grace = *grace;
    return std::nullopt;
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

ConfigError unprotected_listener(const std::string& flag, const Address& address,
                                 const std::string& reason) {
    return {flag + ": other hosts can reach " + to_string(address) + ", and " + reason +
            "; secure the listener (docs/security.md), or add --insecure-listen if the network is "
            "trusted"};
}

}  // namespace

std::vector<Setting> tls_settings() {
    constexpr Port clients = &TlsConfig::clients;
    constexpr Port peers = &TlsConfig::peers;
    return {
        mode_setting("tls",
                     "TLS mode for client connections. prefer accepts both TLS and plaintext. "
                     "Default: require if --tls-cert is set, otherwise off.",
                     clients),
        port_file(
            "tls-cert",
            "PEM file with the certificate presented to clients, followed by its intermediate CAs.",
            clients, &PortTls::certificate),
        port_file("tls-key",
                  "PEM file with the private key for --tls-cert. Default: the file of --tls-cert.",
                  clients, &PortTls::key),
        port_file("tls-client-ca",
                  "PEM file with the CAs that verify client certificates (mTLS). Default: client "
                  "certificates are not requested.",
                  clients, &PortTls::authorities),
        port_file(
            "tls-client-crl",
            "PEM file with revocation lists for client certificates. Requires --tls-client-ca.",
            clients, &PortTls::revocations),
        {"tls-client", "optional|required",
         "Whether clients must present a certificate. Use optional for clients that have only an "
         "access token. Default: required if --tls-client-ca is set.",
         set_tls_client, show_tls_client},
        mode_setting("peer-tls",
                     "TLS mode for connections between members. prefer accepts both TLS and "
                     "plaintext. Default: require if --peer-cert is set, "
                     "otherwise off.",
                     peers),
        port_file("peer-cert",
                  "PEM file with the certificate presented to other members, followed by its "
                  "intermediate CAs.",
                  peers, &PortTls::certificate),
        port_file(
            "peer-key",
            "PEM file with the private key for --peer-cert. Default: the file of --peer-cert.",
            peers, &PortTls::key),
        port_file("peer-ca",
                  "PEM file with the CAs that verify the certificates of other members. Required "
                  "for TLS between members.",
                  peers, &PortTls::authorities),
        port_file("peer-crl", "PEM file with revocation lists for the certificates of members.",
                  peers, &PortTls::revocations),
        {"peer-names", "NAME,…",
         "Certificate names that are accepted as members. Set it if --peer-ca also signs other "
         "certificates. Default: any name.",
         set_peer_names, [](const Options& o) { return join_list(o.tls.peer_names, ","); }},
        {"peer-cert-grace", "DURATION",
         "Time for which a member's expired certificate is still accepted, up to 720h. Default: "
         "0s.",
         set_peer_grace,
         [](const Options& o) {
             return o.tls.peer_grace.count() == 0 ? "" : api::format_duration(o.tls.peer_grace);
         }},
        file_setting(
            "join-ca",
            "PEM file with the CAs that verify the servers of --join https://…. Default: "
            "--peer-ca, otherwise the system's CAs.",
            [](auto& tls) -> auto& { return tls.join_authorities; }),
    };
}

Result<void, ConfigError> check_tls(const Options& options) {
    const TlsConfig& tls = options.tls;
    if (auto unmet = check_requirements(tls, options.joins_by_tls)) return *std::move(unmet);
    if (options.insecure_listen) return {};
    const auto weakness_of = [](const PortTls& port) {
        return port.mode() == TlsMode::off ? "TLS is off" : "plaintext connections are accepted";
    };
    for (const auto& [flag, address] : {std::pair("--listen", std::optional(options.listen)),
                                        std::pair("--consul-listen", options.consul_listen)}) {
        if (!address || is_loopback(*address)) continue;
        if (tls.clients.mode() != TlsMode::require)
            return unprotected_listener(flag, *address, weakness_of(tls.clients));
        if (!tls.needs_certificate() && !options.access.is_required) {
            return unprotected_listener(
                flag, *address,
                "clients need no certificate (--tls-client-ca) or token (--require-access)");
        }
    }
    if (!is_loopback(options.peer_listen) && tls.peers.mode() != TlsMode::require) {
        return unprotected_listener("--peer-listen", options.peer_listen, weakness_of(tls.peers));
    }
    return {};
}

}  // namespace gavel::daemon
