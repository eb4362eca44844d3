#include "daemon/access/access_settings.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api/access/proxies.h"
#include "base/utf8.h"
#include "daemon/settings.h"
#include "tls/token.h"

namespace gavel::daemon {
namespace {

// `field` gives the value in the options.
template <class Field>
Setting access_switch(const std::string& name, const std::string& help, Field field) {
    return {
        .name = name,
        .help = help,
        .set = [field](Options& options, const std::string& text) -> std::optional<std::string> {
            if (text != "true" && text != "false") return "true or false";
            field(options) = text == "true";
            return std::nullopt;
        },
        .show =
            [field](const Options& options) {
                return std::string(field(options) ? "true" : "false");
            }};
}

Setting access_file(std::string name, std::string help, std::string AccessSettings::*path) {
    return {.name = std::move(name),
            .type = "FILE",
            .help = std::move(help),
            .set = [path](Options& options, const std::string& text) -> std::optional<std::string> {
                if (tls::without_secrets(text) != text) return "a file, not the token";
                if (text.empty() || text.find('\0') != std::string::npos || !valid_utf8(text))
                    return "a path in UTF-8";
                options.access.*path = text;
                return std::nullopt;
            },
            .show = [path](const Options& options) { return options.access.*path; }};
}

std::optional<std::string> set_proxies(Options& options, const std::string& text) {
    options.http.access.proxies = entries_of(text);
    if (std::ranges::all_of(options.http.access.proxies, api::is_address_range))
        return std::nullopt;
    return "IP addresses or ranges such as 10.0.0.0/24, with commas between";
}

}  // namespace

std::vector<Setting> access_settings() {
    return {
        access_switch(
            "require-access", "serve only with access control; a new cluster begins with it",
            [](auto& o) -> auto& { return o.access.is_required; }),
        access_file("first-token-file", "the token of such a cluster's first operator, admin",
                    &AccessSettings::first_token_file),
        access_file("join-token-file", "the invitation for --join",
                    &AccessSettings::join_token_file),
        access_file("audit-file", "where the audit goes (default: into the log)",
                    &AccessSettings::audit_file),
        access_switch(
            "audit-writes", "audit every write, not only refusals and operators' acts",
            [](auto& o) -> auto& { return o.http.access.audits_writes; }),
        access_switch(
            "audit-required", "refuse what would be audited while the audit cannot be written",
            [](auto& o) -> auto& { return o.access.audit_is_required; }),
        {"trusted-proxies", "ADDRESS,…", "whose X-Forwarded-For the audit believes", set_proxies,
         [](const Options& o) { return joined(o.http.access.proxies); }},
    };
}

}  // namespace gavel::daemon
