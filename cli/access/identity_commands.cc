#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>

#include "base/text_format.h"
#include "cli/access/access_call.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"

namespace gavel::cli {
namespace {

struct IdentityOptions {
    std::string name{};
    std::vector<std::string> policies{};
    std::vector<std::string> certificates{};
    nlohmann::json limits = nlohmann::json::object();  // A null value removes that limit.
    bool has_no_policies{};
    bool has_no_certificates{};
    bool now{};

    // Returns a JSON merge patch (RFC 7386).
    nlohmann::json as_patch() const {
        nlohmann::json patch{{"limits", limits}};
        if (has_no_policies || !policies.empty()) patch["policies"] = policies;
        if (has_no_certificates || !certificates.empty()) patch["certificates"] = certificates;
        return patch;
    }
};

void parse_identity_limit(const std::string& text, nlohmann::json& limits) {
    const auto equals = text.find('=');
    const std::string value = equals == std::string::npos ? "" : text.substr(equals + 1);
    const auto number = parse_integer(value);
    const std::string name = text.substr(0, equals);
    const bool is_known = name == "rate" || name == "sessions" || name == "idempotency_keys" ||
                          name == "waits" || name == "streams";
    if (!is_known || (!number && value != "none")) {
        throw CLI::ValidationError("--limit",
                                   "'" + text +
                                       "' is invalid; use NAME=NUMBER or NAME=none, where NAME is "
                                       "rate, sessions, idempotency_keys, waits or streams");
    }
    limits[name] = number ? nlohmann::json(*number) : nlohmann::json();
}

int list_identities(const Context& context) {
    const auto texts = [](const char* heading, const char* member) {
        return Column{heading,
                      [member](const nlohmann::json& one) { return joined_texts(one, member); }};
    };
    const Column limits{"LIMITS", [](const nlohmann::json& identity) {
                            std::string text;
                            const auto all = identity.value("limits", nlohmann::json::object());
                            for (const auto& limit : all.items()) {
                                text += (text.empty() ? "" : ",") + limit.key() + '=' +
                                        limit.value().dump();
                            }
                            return text;
                        }};
    return list_table(context, "/v1/access/identities?", "identities",
                      {column("NAME", "name"), texts("POLICIES", "policies"),
                       texts("CERTIFICATES", "certificates"), limits},
                      "name");
}

// Settings that are not given are kept, even if another operator changes them concurrently.
int set_identity(const Context& context, const IdentityOptions& options) {
    const nlohmann::json patch = options.as_patch();
    if (const auto failure = check_utf8(patch)) return context.fail(*failure);
    Client client(context.endpoints);
    for (int tries_left = 5;; --tries_left) {
        const auto existing =
            call_json(client, {.target = access_target("identities", options.name)});
        if (!existing && existing.error().code != "identity-not-found")
            return context.fail(existing.error());
        nlohmann::json identity = existing ? *existing : nlohmann::json::object();
        identity.merge_patch(patch);
        Call call{.method = "PUT",
                  .target = access_target("identities", options.name, options.now),
                  .body = identity.dump(),
                  .needs_key = true};
        call.headers.emplace_back(existing ? "If-Match" : "If-None-Match",
                                  existing ? '"' + text_of(*existing, "revision") + '"' : "*");
        const auto response = call_json(client, call);
        if (response)
            return print_access_change(
                context, *response,
                (existing ? "updated identity " : "created identity ") + options.name);
        if (response.error().code != "precondition-failed" || tries_left == 0)
            return context.fail(response.error());
    }
}

void add_identity_set(CLI::App& group, Action& action) {
    auto options = std::make_shared<IdentityOptions>();
    auto* command = group.add_subcommand(
        "set", "Create or update an identity; settings that are not given stay unchanged");
    command->add_option("IDENTITY", options->name, "Identity name")->required();
    auto* policies =
        command
            ->add_option("--policy", options->policies,
                         "Policy to assign, replacing the current policies; repeatable")
            ->type_name("POLICY")
            ->allow_extra_args(false);
    command
        ->add_flag("--no-policies", options->has_no_policies,
                   "Remove all policies, so that the identity has no permissions")
        ->excludes(policies);
    auto* certificates =
        command
            ->add_option("--certificate", options->certificates,
                         "Certificate name that authenticates as this identity, replacing the "
                         "current names: uri:URI, dns:NAME or cn:NAME; repeatable")
            ->type_name("NAME")
            ->allow_extra_args(false);
    command
        ->add_flag("--no-certificates", options->has_no_certificates,
                   "Remove all certificate names")
        ->excludes(certificates);
    const auto take = [options](const std::vector<std::string>& texts) {
        for (const auto& text : texts) parse_identity_limit(text, options->limits);
    };
    command
        ->add_option_function<std::vector<std::string>>(
            "--limit", take,
            "Limit as NAME=NUMBER or NAME=none, where NAME is rate, sessions, idempotency_keys, "
            "waits or streams; repeatable")
        ->type_name("LIMIT")
        ->allow_extra_args(false);
    command->add_flag("--now", options->now,
                      "Close the identity's sessions that hold locks or keys it may no longer use");
    command->callback([&action, options] {
        action = [options](Context& context) { return set_identity(context, *options); };
    });
}

}  // namespace

void add_identity_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("identity", "Manage identities");
    group->require_subcommand(1);
    group->add_subcommand("ls", "List identities")->callback([&action] {
        action = list_identities;
    });
    auto options = std::make_shared<IdentityOptions>();
    auto* get = group->add_subcommand("get", "Print an identity as JSON");
    get->add_option("IDENTITY", options->name, "Identity name")->required();
    get->callback([&action, options] {
        action = [options](Context& context) {
            return show_document(context, access_target("identities", options->name));
        };
    });
    add_identity_set(*group, action);
    auto* rm = group->add_subcommand("rm", "Remove an identity and its access tokens");
    rm->add_option("IDENTITY", options->name, "Identity name")->required();
    rm->add_flag("--now", options->now,
                 "Close the identity's sessions now instead of letting them expire");
    rm->callback([&action, options] {
        action = [options](Context& context) {
            return send_change(context,
                               {.method = "DELETE",
                                .target = access_target("identities", options->name, options->now),
                                .needs_key = true},
                               "removed identity " + options->name);
        };
    });
}

}  // namespace gavel::cli
