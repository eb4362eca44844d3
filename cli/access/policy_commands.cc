// This file implements `gavel policy` and `gavel identity`.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <set>
#include <vector>

#include "base/text_format.h"
#include "cli/access/access_call.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/files/files.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

struct PolicyOptions {
    std::string name{};
    std::string file{};
    nlohmann::json rules = nlohmann::json::array();
    nlohmann::json limits = nlohmann::json::object();  // A null value removes that limit.
    std::set<std::string> cleared_realms{};
    std::optional<bool> is_operator{};
    bool creates{};
    RevocationOptions revocation{};

    bool revokes() const {
        return !cleared_realms.empty() || is_operator == false || revocation.now ||
               revocation.immediately;
    }
    bool replaces(const nlohmann::json& rule) const {
        const auto is_given = [&](const char* realm) {
            const auto is_of_realm = [realm](const nlohmann::json& one) {
                return one.contains(realm);
            };
            return is_of_realm(rule) && (cleared_realms.contains(realm) ||
                                         std::any_of(rules.begin(), rules.end(), is_of_realm));
        };
        return is_given("config") || is_given("locks") || is_given("members");
    }
    // Returns the fields that the options change in this policy.
    nlohmann::json fields_for(const nlohmann::json& policy) const {
        auto fields = nlohmann::json::object();
        if (is_operator) fields["operator"] = *is_operator;
        if (!rules.empty() || !cleared_realms.empty()) {
            fields["rules"] = rules;
            for (const auto& rule : array_in(policy, "rules")) {
                if (!replaces(rule)) fields["rules"].push_back(rule);
            }
        }
        if (!limits.empty()) {
            fields["limits"] = object_in(policy, "limits");
            fields["limits"].merge_patch(limits);
        }
        return fields;
    }
};

void list_policies(const Context& context) {
    const auto rules = [](const nlohmann::json& policy) {
        auto parts = texts_in(policy, "rules", rule_text);
        if (flag_in(policy, "operator")) parts.emplace(parts.begin(), "operator");
        if (const auto limits = limits_text(policy); !limits.empty())
            parts.push_back("limits " + limits);
        return join_list(parts, "; ");
    };
    list_documents(context, "policies", {column("NAME", "name"), {"RULES", rules}});
}

// Before format level 9, a member may know only the empty name for "all names".
void spell_all_names(const Context& context, nlohmann::json& policy) {
    constexpr std::uint64_t star_level = 9;
    std::vector<nlohmann::json*> names;
    if (!policy.contains("rules")) return;
    for (auto& rule : policy["rules"]) {
        for (const char* realm : {"config", "locks"}) {
            if (rule.contains(realm) && rule[realm] == "*") names.push_back(&rule[realm]);
        }
    }
    if (names.empty()) return;
    const auto level = number_in(request(context, {.target = "/v1/status"}), "format_level");
    for (auto* name : names) *name = level < star_level ? "" : "*";
}

void edit_policy(const Context& context, nlohmann::json& policy, const nlohmann::json& fields) {
    if (flag_in(policy, "operator") && fields.contains("rules") && !fields.contains("operator")) {
        throw CommandFailure(
            "malformed-body: rules do not restrict an administrator's policy; add --no-operator "
            "or --operator, or the field \"operator\" in a file",
            exit_invalid);
    }
    policy.update(fields);
    spell_all_names(context, policy);
}

void set_policy(const Context& context, const PolicyOptions& options) {
    check_utf8(options.rules);
    nlohmann::json given = options.fields_for(nlohmann::json::object());
    if (!options.file.empty()) {
        given = parse_json(read_saved_json(options.file));
        if (!given.is_object() || given.empty())
            throw CommandFailure(options.file +
                                 " must contain a JSON object with rules, operator or limits");
    }
    const bool grants =
        flag_in(given, "operator") || (given.contains("rules") && !given["rules"].empty());
    const auto edit = [&](nlohmann::json& policy, bool) {
        // As in the HTTP API, a document with its revision is complete: `get` omits empty fields.
        if (given.contains("revision")) policy.clear();
        edit_policy(context, policy, options.file.empty() ? options.fields_for(policy) : given);
    };
    set_document(
        context,
        revoking_call(context, "PUT", access_target("policies", options.name), options.revocation),
        {"policy", options.name, options.creates || (grants && !options.revokes()), edit});
}

void remove_policy(const Context& context, const std::string& name) {
    send_change(context, write_call("DELETE", access_target("policies", name)),
                "removed policy " + name);
}

void add_policy_set(Command& group) {
    auto& command = group.add_command(
        "set", "Create or update a policy; settings that are not given stay unchanged",
        {.footer = "--config, --locks and --members each replace the rules of their own kind, and "
                   "--file\n"
                   "replaces the fields that the file has, or all of them if it comes from gavel "
                   "policy get.\n"
                   "Sessions that hold locks or keys that the policy no longer allows are asked "
                   "to stop, and\n"
                   "the command waits until their locks have passed on."});
    auto& options = command.runs(set_policy);
    command.add_argument("POLICY", options.name, "Policy name");
    auto* file = command.add_file("--file", options.file,
                                  "JSON file with the policy, or - for standard input");
    const auto add_rules = [&](const std::string& realm, const std::string& help) {
        const auto take = [&options, realm](const std::string& text) {
            const auto rule = parse_policy_rule(realm, text);
            if (!rule) throw CLI::ValidationError("--" + realm, rule.error().text);
            options.rules.push_back(*rule);
        };
        command.add_each("--" + realm, take, help)->type_name("RULE")->excludes(file);
    };
    add_rules("config",
              "Rule for keys, as NAME=VERB[,VERB...]; repeatable. Verbs: read, write, history, "
              "quota, schema, backup. A NAME that ends with '/' is a prefix, and '*' alone "
              "matches all keys. In a NAME, ${identity} stands for the caller's identity");
    add_rules("locks", "Rule for locks, in the same form as --config. Verbs: read, acquire, break");
    command
        .add_choice(
            "--members", {"read", "write"},
            [&options](std::size_t chosen) {
                options.rules.push_back({{"members", chosen == 0 ? "read" : "write"}});
            },
            "Access to the cluster: read allows status, metrics and the member list; write also "
            "allows membership changes")
        ->excludes(file);
    for (const std::string realm : {"config", "locks", "members"}) {
        command
            .add_flag_callback(
                "--no-" + realm, [&options, realm] { options.cleared_realms.insert(realm); },
                "Remove the rules that --" + realm + " has set")
            ->excludes(file)
            ->excludes(command.get_option("--" + realm));
    }
    auto* promotes = command
                         .add_flag_callback(
                             "--operator", [&options] { options.is_operator = true; },
                             "Grant administrator access, including changes to access control")
                         ->excludes(file);
    command
        .add_flag_callback(
            "--no-operator", [&options] { options.is_operator = false; },
            "Revoke administrator access")
        ->excludes(file)
        ->excludes(promotes);
    add_limit_option(command, options.limits, "Default limit for each identity with this policy")
        ->excludes(file);
    add_create_option(command, options.creates);
    add_revocation_options(command, options.revocation,
                           "Also end the anonymous sessions that the policy no longer allows");
    command.require_given("--config, --locks, --members, --operator, --limit or --file",
                          [&options] {
                              return !options.file.empty() || options.creates ||
                                     !options.fields_for(nlohmann::json::object()).empty();
                          });
}

struct IdentityOptions {
    std::string name{};
    std::vector<std::string> policies{};
    std::vector<std::string> certificates{};
    nlohmann::json limits = nlohmann::json::object();  // A null value removes that limit.
    bool has_no_policies{};
    bool has_no_certificates{};
    bool creates{};
    RevocationOptions revocation{};

    bool grants() const { return !policies.empty() || !certificates.empty(); }
    bool revokes() const {
        return has_no_policies || has_no_certificates || revocation.now || revocation.immediately;
    }
    // Returns a JSON merge patch (RFC 7386).
    nlohmann::json as_patch() const {
        nlohmann::json patch{{"limits", limits}};
        if (has_no_policies || !policies.empty()) patch["policies"] = policies;
        if (has_no_certificates || !certificates.empty()) patch["certificates"] = certificates;
        return patch;
    }
};

void list_identities(const Context& context) {
    const auto texts = [](const char* heading, const char* member) {
        return Column{heading, [member](const nlohmann::json& one) {
                          return join_list(texts_in(one, member), ",");
                      }};
    };
    const Column limits{"LIMITS", limits_text};
    list_documents(context, "identities",
                   {column("NAME", "name"), texts("POLICIES", "policies"),
                    texts("CERTIFICATES", "certificates"), limits});
}

void show_identity_usage(const Context& context, const std::string& name) {
    const auto identity = request(context, {.target = access_target("identities", name)});
    const nlohmann::json resources = resources_of(identity);
    const auto or_else = [](const nlohmann::json& resource, const char* member, const char* text) {
        return resource.contains(member) ? text_of(resource, member) : text;
    };
    if (context.format == Format::value) {
        for (const auto& one : resources) {
            context.out << text_of(one, "resource") << ' ' << or_else(one, "used", "-") << ' '
                        << or_else(one, "limit", "none") << '\n';
        }
        return;
    }
    const Column used{
        "USED", [&](const nlohmann::json& one) {
            const bool is_reached =
                one.contains("limit") && number_in(one, "used") >= number_in(one, "limit");
            return Cell(or_else(one, "used", "-"), is_reached ? Tone::warning : Tone::plain);
        }};
    print_list(context, resources,
               {column("RESOURCE", "resource"), used, column_or("LIMIT", "limit", "none")},
               "resource");
}

void set_identity(const Context& context, const IdentityOptions& options) {
    const nlohmann::json patch = options.as_patch();
    check_utf8(patch);
    const auto edit = [&patch](nlohmann::json& identity, bool) { identity.merge_patch(patch); };
    set_document(context,
                 revoking_call(context, "PUT", access_target("identities", options.name),
                               options.revocation),
                 {"identity", options.name,
                  options.creates || (options.grants() && !options.revokes()), edit});
}

void add_identity_set(Command& group) {
    auto& command = group.add_command(
        "set", "Create or update an identity; settings that are not given stay unchanged",
        {.footer = "Sessions that hold locks or keys that the identity may no longer use are asked "
                   "to stop.\n"
                   "The command waits until their locks have passed on."});
    auto& options = command.runs(set_identity);
    command.add_argument("IDENTITY", options.name, "Identity name");
    auto* policies = command
                         .add_list("--policy", options.policies,
                                   "Policy to assign, replacing the current policies; repeatable")
                         ->type_name("POLICY");
    command
        .add_flag("--no-policies", options.has_no_policies,
                  "Remove all policies, so that the identity has no permissions")
        ->excludes(policies);
    auto* certificates =
        command
            .add_list("--certificate", options.certificates,
                      "Certificate name that authenticates as this identity, replacing the "
                      "current names: uri:URI, dns:NAME or cn:NAME; repeatable")
            ->type_name("NAME");
    command
        .add_flag("--no-certificates", options.has_no_certificates, "Remove all certificate names")
        ->excludes(certificates);
    add_limit_option(command, options.limits, "Limit that overrides those of the policies");
    add_create_option(command, options.creates);
    add_revocation_options(
        command, options.revocation,
        "Also end the sessions that a removed certificate may have opened, and anonymous ones");
    command.require_given(
        "--policy, --no-policies, --certificate, --no-certificates, --limit or --create",
        [&options] {
            return options.grants() || options.has_no_policies || options.has_no_certificates ||
                   !options.limits.empty() || options.creates;
        });
}

}  // namespace

void add_policy_commands(Command& app) {
    auto& group = app.add_command(
        "policy", "Manage access policies",
        {.group = HelpGroup::security,
         .examples =
             "gavel policy set deployer --config app/=read,write,history\n"
             "gavel policy set team --config 'apps/${identity}/=read,write' --limit locks=100"});
    group.add_command("ls", "List policies").runs(list_policies);
    auto& get = group.add_command("get", "Print a policy as JSON");
    get.add_argument("POLICY", get.runs(show_document, "policies"), "Policy name");
    add_policy_set(group);
    auto& rm = group.add_command("rm", "Remove a policy that is not assigned to any identity");
    rm.add_argument("POLICY", rm.runs(remove_policy), "Policy name");
}

void add_identity_commands(Command& app) {
    auto& group =
        app.add_command("identity", "Manage identities",
                        {.group = HelpGroup::security,
                         .listed_before = "policy",
                         .examples = "gavel identity set ci --policy deployer --limit sessions=50\n"
                                     "gavel identity usage ci"});
    group.add_command("ls", "List identities, with their use against their limits")
        .runs(list_identities);
    auto& get = group.add_command("get", "Print an identity as JSON");
    get.add_argument("IDENTITY", get.runs(show_document, "identities"), "Identity name");
    auto& usage = group.add_command(
        "usage", "Show an identity's use of each resource",
        {.footer =
             "The numbers for streams and registrations are those of the responding member."});
    usage.add_argument("IDENTITY", usage.runs(show_identity_usage), "Identity name");
    add_identity_set(group);
    auto& rm = group.add_command(
        "rm", "Remove an identity and its access tokens",
        {.footer =
             "This ends the identity's sessions, and waits until their locks have passed on."});
    auto& options = rm.runs(remove_document, "identities", "identity");
    rm.add_argument("IDENTITY", options.name, "Identity name");
    add_revocation_options(rm, options, "Has no effect, because all sessions of the identity end");
    rm.get_option("--now")->group("");
    rm.get_option("--immediately")
        ->description(
            "Do not wait for lock holders to stop; their work may overlap the next holders'");
}

}  // namespace gavel::cli
