#include "cli/access/identity_limits.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <vector>

#include "cli/common/json.h"
#include "cli/common/text.h"

namespace gavel::cli {
namespace {

constexpr std::array limit_names{
    "clients",       "idempotency_keys", "lock_bytes", "lock_delays", "locks", "rate",
    "registrations", "sessions",         "streams",    "tokens",      "waits"};

void parse_limit_option(const std::string& text, nlohmann::json& limits) {
    const auto equals = text.find('=');
    const std::string name = trimmed(text.substr(0, equals));
    const std::string value = equals == std::string::npos ? "" : trimmed(text.substr(equals + 1));
    const auto number = parse_integer(value);
    if (std::ranges::count(limit_names, name) == 0 || (!number && value != "none")) {
        throw CLI::ValidationError(
            "--limit", "'" + text + "' is invalid; use NAME=NUMBER or NAME=none, where NAME is " +
                           "one of " + join_list(limit_names));
    }
    limits[name] = number ? nlohmann::json(*number) : nlohmann::json();
}

}  // namespace

CLI::Option* add_limit_option(CLI::App& command, nlohmann::json& limits,
                              const std::string& subject) {
    const auto take = [&limits](const std::vector<std::string>& texts) {
        for (const auto& text : texts) parse_limit_option(text, limits);
    };
    const std::string help =
        subject + ", as NAME=NUMBER or NAME=none; repeatable. Names: " + join_list(limit_names);
    return command.add_option_function<std::vector<std::string>>("--limit", take, help)
        ->type_name("LIMIT")
        ->allow_extra_args(false);
}

nlohmann::json resources_of(const nlohmann::json& document) {
    auto by_name = nlohmann::json::object();
    const auto collect = [&](const char* member, const char* as) {
        const auto found = document.find(member);
        if (found == document.end() || !found->is_object()) return;
        for (const auto& item : found->items()) {
            by_name[item.key()]["resource"] = item.key();
            by_name[item.key()][as] = item.value();
        }
    };
    // Policies, and identities on members of 0.2.0, have only their own limits.
    collect(document.contains("effective_limits") ? "effective_limits" : "limits", "limit");
    collect("usage", "used");
    auto resources = nlohmann::json::array();
    for (const auto& resource : by_name) resources.push_back(resource);
    return resources;
}

std::string limits_text(const nlohmann::json& document) {
    std::vector<std::string> parts;
    for (const auto& resource : resources_of(document)) {
        if (!resource.contains("limit")) continue;
        const std::string used = resource.contains("used") ? text_of(resource, "used") + '/' : "";
        parts.push_back(text_of(resource, "resource") + '=' + used + text_of(resource, "limit"));
    }
    return join_list(parts, ",");
}

}  // namespace gavel::cli
