#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/access/access_call.h"
#include "cli/access/identity_limits.h"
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

int list_identities(const Context& context) {
    const auto texts = [](const char* heading, const char* member) {
        return Column{heading,
                      [member](const nlohmann::json& one) { return joined_texts(one, member); }};
    };
    const Column limits{"LIMITS", limits_text};
    return list_table(context, "/v1/access/identities?", "identities",
                      {column("NAME", "name"), texts("POLICIES", "policies"),
                       texts("CERTIFICATES", "certificates"), limits},
                      "name");
}

int show_identity_usage(const Context& context, const std::string& name) {
    Client client(context.endpoints);
    const auto identity = call_json(client, {.target = access_target("identities", name)});
    if (!identity) return fail_access_call(context, identity.error());
    if (!identity->contains("usage"))
        return context.fail("this member is too old to report usage; upgrade the cluster");
    const nlohmann::json resources = resources_of(*identity);
    const auto or_else = [](const nlohmann::json& resource, const char* member, const char* text) {
        return resource.contains(member) ? text_of(resource, member) : text;
    };
    if (context.format == Format::value) {
        for (const auto& one : resources) {
            context.out << text_of(one, "resource") << ' ' << or_else(one, "used", "-") << ' '
                        << or_else(one, "limit", "none") << '\n';
        }
        return exit_success;
    }
    const Column used{
        "USED", [&](const nlohmann::json& one) {
            const bool is_reached =
                one.contains("limit") && number_in(one, "used") >= number_in(one, "limit");
            return Cell(or_else(one, "used", "-"), is_reached ? Tone::warning : Tone::plain);
        }};
    const Column limit{"LIMIT",
                       [&](const nlohmann::json& one) { return or_else(one, "limit", "none"); }};
    print_list(context, resources, {column("RESOURCE", "resource"), used, limit}, "resource");
    return exit_success;
}

int set_identity(const Context& context, const IdentityOptions& options) {
    const nlohmann::json patch = options.as_patch();
    if (const auto failure = check_utf8(patch)) return context.fail(*failure);
    Client client(context.endpoints);
    const auto updated =
        update_document(client, access_target("identities", options.name, options.now),
                        "identity-not-found", patch);
    if (!updated) return fail_access_call(context, updated.error());
    return print_access_change(
        context, updated->response,
        (updated->is_new ? "created identity " : "updated identity ") + options.name);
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
    add_limit_option(*command, options->limits, "Limit that overrides those of the policies");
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
    group->add_subcommand("ls", "List identities, with their use against their limits")
        ->callback([&action] { action = list_identities; });
    auto options = std::make_shared<IdentityOptions>();
    auto* get = group->add_subcommand("get", "Print an identity as JSON");
    get->add_option("IDENTITY", options->name, "Identity name")->required();
    get->callback([&action, options] {
        action = [options](Context& context) {
            return show_document(context, access_target("identities", options->name));
        };
    });
    auto* usage = group->add_subcommand("usage", "Show an identity's use of each resource");
    usage->footer("The numbers for streams and registrations are those of the responding member.");
    usage->add_option("IDENTITY", options->name, "Identity name")->required();
    usage->callback([&action, options] {
        action = [options](Context& context) {
            return show_identity_usage(context, options->name);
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
