#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>

#include "cli/access/access_call.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/files/saved_json.h"

namespace gavel::cli {
namespace {

struct PolicyOptions {
    std::string name{};
    std::string file{};
    nlohmann::json rules = nlohmann::json::array();
    bool is_operator{};
    bool now{};
};

// The last '=' is the separator, because a name may contain '=' but a verb cannot.
nlohmann::json rule_from(const std::string& realm, const std::string& text) {
    const auto equals = text.rfind('=');
    if (equals == std::string::npos) {
        throw CLI::ValidationError(
            "--" + realm,
            "'" + text + "' is not a valid rule; use NAME=VERB[,VERB...], such as app/=read");
    }
    return {{realm, text.substr(0, equals)}, {"allow", split_endpoints(text.substr(equals + 1))}};
}

int list_policies(const Context& context) {
    const Column rules{"RULES", [](const nlohmann::json& policy) {
                           std::string text = policy.value("operator", false) ? "operator" : "";
                           for (const auto& rule : policy.value("rules", nlohmann::json::array())) {
                               text += (text.empty() ? "" : "; ") + rule_text(rule);
                           }
                           return text;
                       }};
    return list_table(context, "/v1/access/policies?", "policies", {column("NAME", "name"), rules},
                      "name");
}

int set_policy(const Context& context, const PolicyOptions& options) {
    const nlohmann::json given{{"rules", options.rules}, {"operator", options.is_operator}};
    if (const auto failure = check_utf8(given)) return context.fail(*failure);
    Complaint complaint;
    const auto body =
        options.file.empty() ? given.dump() : read_saved_json(options.file, complaint);
    if (!body) return context.fail(complaint.text);
    return send_change(context,
                       {.method = "PUT",
                        .target = access_target("policies", options.name, options.now),
                        .body = *body,
                        .needs_key = true},
                       "set policy " + options.name);
}

void add_policy_set(CLI::App& group, Action& action) {
    auto options = std::make_shared<PolicyOptions>();
    auto* command = group.add_subcommand("set", "Create or replace a policy");
    command->add_option("POLICY", options->name, "Policy name")->required();
    auto* file = add_name(*command, "--file", options->file,
                          "JSON file with the policy, or - for standard input")
                     ->type_name("FILE");
    const auto add_rules = [&](const std::string& realm, const std::string& help) {
        const auto take = [options, realm](const std::vector<std::string>& texts) {
            for (const auto& text : texts) options->rules.push_back(rule_from(realm, text));
        };
        command->add_option_function<std::vector<std::string>>("--" + realm, take, help)
            ->type_name("RULE")
            ->allow_extra_args(false)
            ->excludes(file);
    };
    add_rules("config",
              "Rule for keys, as NAME=VERB[,VERB...]; repeatable. Verbs: read, write, history, "
              "quota, schema, backup. A NAME that ends with '/' is a prefix, and an empty NAME "
              "matches all keys");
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
    command->add_flag("--now", options->now,
                      "Close the sessions that hold locks or keys the policy no longer allows");
    command->callback([&action, options] {
        if (options->file.empty() && options->rules.empty() && !options->is_operator) {
            throw CLI::RequiredError("--config, --locks, --members, --operator or --file");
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
