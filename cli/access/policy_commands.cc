#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/access/access_call.h"
#include "cli/access/identity_limits.h"
#include "cli/access/rule_syntax.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/client/format_level.h"
#include "cli/commands.h"
#include "cli/files/saved_json.h"

namespace gavel::cli {
namespace {

struct PolicyOptions {
    std::string name{};
    std::string file{};
    nlohmann::json rules = nlohmann::json::array();
    nlohmann::json limits = nlohmann::json::object();  // A null value removes that limit.
    bool is_operator{};
    bool now{};

    // Returns a JSON merge patch. New rules keep the limits, so that none is lifted by accident.
    nlohmann::json as_patch() const {
        auto patch = nlohmann::json::object();
        if (!rules.empty() || is_operator) patch = {{"rules", rules}, {"operator", is_operator}};
        if (!limits.empty()) patch["limits"] = limits;
        return patch;
    }
};

int list_policies(const Context& context) {
    const Column rules{"RULES", [](const nlohmann::json& policy) {
                           std::string text = policy.value("operator", false) ? "operator" : "";
                           for (const auto& rule : policy.value("rules", nlohmann::json::array())) {
                               text += (text.empty() ? "" : "; ") + rule_text(rule);
                           }
                           const std::string limits = limits_text(policy);
                           if (limits.empty()) return text;
                           return text + (text.empty() ? "" : "; ") + "limits " + limits;
                       }};
    return list_table(context, "/v1/access/policies?", "policies", {column("NAME", "name"), rules},
                      "name");
}

// A member of 0.2.0 would store a template as a literal name, which grants nothing.
std::optional<Failure> check_policy_level(Client& client, const PolicyOptions& options,
                                          const std::string& document) {
    if (document.find("${identity}") != std::string::npos)
        return require_multi_tenant_level(client, "${identity} in a rule");
    if (!options.limits.empty()) return require_multi_tenant_level(client, "a limit in a policy");
    return std::nullopt;
}

int set_policy(const Context& context, const PolicyOptions& options) {
    const nlohmann::json patch = options.as_patch();
    if (const auto failure = check_utf8(patch)) return context.fail(*failure);
    Complaint complaint;
    const auto body =
        options.file.empty() ? patch.dump() : read_saved_json(options.file, complaint);
    if (!body) return context.fail(complaint.text);
    Client client(context.endpoints);
    if (const auto failure = check_policy_level(client, options, *body))
        return context.fail(*failure);
    const std::string target = access_target("policies", options.name, options.now);
    const std::string done = "set policy " + options.name;
    if (!options.file.empty()) {
        return send_change(
            context, {.method = "PUT", .target = target, .body = *body, .needs_key = true}, done);
    }
    const auto updated = update_document(client, target, "policy-not-found", patch);
    return updated ? print_access_change(context, updated->response, done)
                   : fail_access_call(context, updated.error());
}

void add_policy_set(CLI::App& group, Action& action) {
    auto options = std::make_shared<PolicyOptions>();
    auto* command =
        group.add_subcommand("set", "Create a policy, replace its rules or change its limits");
    command->footer(
        "The given rules replace all current rules. Limits that are not given stay unchanged.\n"
        "--file replaces the whole policy.");
    command->add_option("POLICY", options->name, "Policy name")->required();
    auto* file = add_name(*command, "--file", options->file,
                          "JSON file with the policy, or - for standard input")
                     ->type_name("FILE");
    const auto add_rules = [&](const std::string& realm, const std::string& help) {
        const auto take = [options, realm](const std::vector<std::string>& texts) {
            for (const auto& text : texts) {
                const auto rule = parse_policy_rule(realm, text);
                if (!rule) throw CLI::ValidationError("--" + realm, rule.error().text);
                options->rules.push_back(*rule);
            }
        };
        command->add_option_function<std::vector<std::string>>("--" + realm, take, help)
            ->type_name("RULE")
            ->allow_extra_args(false)
            ->excludes(file);
    };
    add_rules("config",
              "Rule for keys, as NAME=VERB[,VERB...]; repeatable. Verbs: read, write, history, "
              "quota, schema, backup. A NAME that ends with '/' is a prefix, and an empty NAME "
              "matches all keys. In a NAME, ${identity} stands for the caller's identity");
    add_rules("locks", "Rule for locks, in the same form as --config. Verbs: read, acquire, break");
    add_choice(
        *command, "--members", {"read", "write"},
        [options](std::size_t chosen) {
            options->rules.push_back({{"members", chosen == 0 ? "read" : "write"}});
        },
        "Access to the cluster: read allows status, metrics and the member list; write also allows "
        "membership changes")
        ->excludes(file);
    command
        ->add_flag("--operator", options->is_operator,
                   "Grant administrator access, including changes to access control")
        ->excludes(file);
    add_limit_option(*command, options->limits, "Default limit for each identity with this policy")
        ->excludes(file);
    command->add_flag("--now", options->now,
                      "Close the sessions that hold locks or keys the policy no longer allows");
    command->callback([&action, options] {
        if (options->file.empty() && options->as_patch().empty()) {
            throw CLI::RequiredError("--config, --locks, --members, --operator, --limit or --file");
        }
        action = [options](Context& context) { return set_policy(context, *options); };
    });
}

}  // namespace

void add_policy_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("policy", "Manage access policies");
    group->require_subcommand(1);
    group->add_subcommand("ls", "List policies")->callback([&action] { action = list_policies; });
    auto name = std::make_shared<std::string>();
    auto* get = group->add_subcommand("get", "Print a policy as JSON");
    get->add_option("POLICY", *name, "Policy name")->required();
    get->callback([&action, name] {
        action = [name](Context& context) {
            return show_document(context, access_target("policies", *name));
        };
    });
    add_policy_set(*group, action);
    auto* rm = group->add_subcommand("rm", "Remove a policy that is not assigned to any identity");
    rm->add_option("POLICY", *name, "Policy name")->required();
    rm->callback([&action, name] {
        action = [name](Context& context) {
            return send_change(
                context,
                {.method = "DELETE", .target = access_target("policies", *name), .needs_key = true},
                "removed policy " + *name);
        };
    });
}

}  // namespace gavel::cli
