#include "daemon/config/access_settings.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api/access/proxies.h"
#include "base/text_format.h"
#include "base/utf8.h"
#include "tls/token.h"

namespace gavel::daemon {
namespace {

// `field` returns a reference to the value in the options.
template <class Field>
Setting access_switch(const std::string& name, const std::string& help, Field field) {
    return {
        .name = name,
        .help = help,
        .set = [field](Options& options, const std::string& text) -> std::optional<std::string> {
            if (text != "true" && text != "false") return "expected true or false";
            field(options) = text == "true";
            return std::nullopt;
        },
        .show =
            [field](const Options& options) {
                return std::string(field(options) ? "true" : "false");
            }};
}

Setting access_file(std::string name, std::string help, std::string AccessConfig::*path) {
    return {.name = std::move(name),
            .type = "FILE",
            .help = std::move(help),
            .set = [path](Options& options, const std::string& text) -> std::optional<std::string> {
                if (tls::redact_secrets(text) != text)
                    return "expected the path of a file, not the token itself";
                if (text.empty() || text.find('\0') != std::string::npos || !valid_utf8(text))
                    return "expected a path in UTF-8";
                options.access.*path = text;
                return std::nullopt;
            },
            .show = [path](const Options& options) { return options.access.*path; }};
}

std::optional<std::string> set_proxies(Options& options, const std::string& text) {
    options.http.access.proxies = split_list(text);
    if (std::ranges::all_of(options.http.access.proxies, api::is_address_range))
        return std::nullopt;
    return "expected comma-separated IP addresses or ranges, such as 10.0.0.0/24";
}

}  // namespace

std::vector<Setting> access_settings() {
    return {
        access_switch(
            "require-access",
            "Serve clients only while access control is enabled and anonymous access is "
            "restricted. A new cluster starts with access control enabled.",
            [](auto& o) -> auto& { return o.access.is_required; }),
        access_file("first-token-file",
                    "File with the access token for admin, the first administrator of a new "
                    "cluster. Requires --require-access.",
                    &AccessConfig::first_token_file),
        access_file("join-token-file",
                    "File with the join token for --join, as created by gavel member invite.",
                    &AccessConfig::join_token_file),
        access_file("audit-file",
                    "File to which audit records are appended. SIGHUP reopens it. Default: the "
                    "member's log output.",
                    &AccessConfig::audit_file),
        access_switch(
            "audit-writes",
            "Audit every write, in addition to denied requests and administrative actions.",
            [](auto& o) -> auto& { return o.http.access.audits_writes; }),
        access_switch(
            "audit-required",
            "Reject requests that must be audited while the audit log cannot be written.",
            [](auto& o) -> auto& { return o.access.audit_is_required; }),
        {"trusted-proxies", "ADDRESS,…",
         "IP addresses or ranges, such as 10.0.0.0/24, of proxies whose X-Forwarded-For header is "
         "trusted in audit records. Default: none.",
         set_proxies, [](const Options& o) { return join_list(o.http.access.proxies, ","); }},
    };
}

}  // namespace gavel::daemon
