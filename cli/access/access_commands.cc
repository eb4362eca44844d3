// `gavel access` enables access control, shows the caller's identity and checks permissions.

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>

#include "base/hex.h"
#include "cli/access/access_call.h"
#include "cli/access/identity_limits.h"
#include "cli/client/api_call.h"
#include "cli/client/credentials.h"
#include "cli/commands.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/survey/survey.h"

namespace gavel::cli {
namespace {

int enable_access(const Context& context) {
    Client client(context.endpoints);
    const auto response =
        call_json(client, {.method = "POST", .target = "/v1/access/enable", .needs_key = true});
    if (!response) return context.fail(response.error());
    const bool changed = response->value("changed", false);
    print_access_change(context, *response,
                        changed ? "access control enabled" : "access control is already enabled");
    if (changed && context.format == Format::table) {
        context.say(
            "anonymous access is still unrestricted; give each client an identity, then run: gavel "
            "identity set anonymous --no-policies");
    }
    return exit_success;
}

// All members are queried, because each one knows only its own clients.
void add_anonymous_callers(const Context& context, nlohmann::json& status) {
    constexpr std::chrono::seconds timeout{2};
    // At the members' TCP ports, this caller would itself count as anonymous.
    const auto& credentials = context.endpoints.front().credentials;
    const bool is_socket_only =
        text_of(status, "proof") == "socket" && !(credentials && credentials->has_certificate());
    const Survey survey = is_socket_only ? take_survey_of(context.endpoints, timeout)
                                         : take_survey(context.endpoints, timeout);
    const Asked* best = survey.best();
    if (best == nullptr) return;
    std::set<std::string> addresses;
    status["members_not_asked"] = nlohmann::json::array();
    for (const KnownMember& member : best->members) {
        const Asked* asked = survey.find(member.id);
        if (asked == nullptr) {
            status["members_not_asked"].push_back(member.name);
        } else {
            const auto& own = asked->status.access.anonymous_addresses;
            addresses.insert(own.begin(), own.end());
        }
    }
    status["anonymous_addresses"] = addresses;
}

int access_status(const Context& context) {
    Client client(context.endpoints);
    auto status = call_json(client, {.target = "/v1/access"});
    if (!status) return context.fail(status.error());
    const bool is_on = status->value("enabled", false);
    // For other callers, the survey would itself count as anonymous or be rejected.
    if (is_on && status->value("operator", false)) add_anonymous_callers(context, *status);
    if (context.format == Format::value) {
        context.out << printable(text_of(*status, "identity")) << '\n';
        return exit_success;
    }
    if (context.format != Format::table) {
        print_json(context, *status);
        return exit_success;
    }
    const auto line = [&](const char* heading, const std::string& text) {
        context.out << heading << printable(text) << '\n';
    };
    line("access control  ", !is_on ? "disabled: all clients have full access"
                             : status->value("narrowed", false)
                                 ? "enabled"
                                 : "enabled, but anonymous access is unrestricted");
    if (!is_on) return exit_success;
    const std::string proof = text_of(*status, "proof");
    line("identity        ",
         text_of(*status, "identity") + (proof == "none" ? "" : ", authenticated by " + proof));
    const std::string policies = joined_texts(*status, "policies");
    line("policies        ", status->value("operator", false) ? "administrator"
                             : policies.empty()               ? "none"
                                                              : policies);
    if (const std::string limits = limits_text(*status); !limits.empty())
        line("limits          ", limits);
    if (!status->contains("anonymous_addresses")) return exit_success;
    const std::string addresses = joined_texts(*status, "anonymous_addresses");
    const std::string missing = joined_texts(*status, "members_not_asked");
    line("anonymous       ", (addresses.empty() ? "no clients" : addresses) +
                                 " in the last 10 minutes" +
                                 (missing.empty() ? "" : "; not queried: " + missing));
    return exit_success;
}

struct PermissionQuery {
    std::string identity{};
    std::string verb{};
    std::string name{};
    bool is_lock{};
    bool is_members{};
};

int explain_permission(const Context& context, const PermissionQuery& query) {
    const bool is_lock = query.is_lock || query.verb == "acquire" || query.verb == "break";
    const std::string realm = query.is_members ? "members" : is_lock ? "locks" : "config";
    Client client(context.endpoints);
    const auto response =
        call_json(client, {.target = "/v1/access/can?identity=" + percent_encode(query.identity) +
                                     "&verb=" + percent_encode(query.verb) + "&realm=" + realm +
                                     "&name=" + percent_encode(query.name)});
    if (!response) return context.fail(response.error());
    const bool is_allowed = response->value("allowed", false);
    if (context.format == Format::value) {
        context.out << (is_allowed ? "yes" : "no") << '\n';
    } else if (context.format != Format::table) {
        print_json(context, *response);
    } else if (is_allowed) {
        const std::string rule =
            response->contains("rule") ? rule_text(response->at("rule")) : "operator";
        context.out << printable("yes: policy " + text_of(*response, "policy") + ", " + rule)
                    << '\n';
    } else {
        context.out << printable("no: " + text_of(*response, "detail")) << '\n';
    }
    return is_allowed ? exit_success : exit_else;
}

}  // namespace

void add_access_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("access", "Enable access control and check permissions");
    group->require_subcommand(1);
    group
        ->add_subcommand("enable",
                         "Enable access control; anonymous access stays unrestricted at first")
        ->footer(
            "Run this on a member's host, as root or as the user that runs gaveld. The member must "
            "have been started with --socket PATH.\n\nExample:\n  gavel --endpoint unix:PATH "
            "access enable")
        ->callback([&action] { action = enable_access; });
    group
        ->add_subcommand(
            "status",
            "Show your identity, policies and limits; administrators also see anonymous clients")
        ->callback([&action] { action = access_status; });

    auto query = std::make_shared<PermissionQuery>();
    auto* can =
        group->add_subcommand("can", "Check whether an identity has a permission, and explain why");
    can->add_option("IDENTITY", query->identity, "Identity name")->required();
    can->add_option("VERB", query->verb, "Operation to check")
        ->required()
        ->check(CLI::IsMember(
            {"read", "write", "acquire", "break", "quota", "schema", "history", "backup"}));
    can->add_option("NAME", query->name,
                    "Key or lock name, or a prefix that ends with '/' (default: all)");
    auto* lock =
        can->add_flag("--of-lock", query->is_lock, "Check read access to a lock instead of a key");
    can->add_flag("--of-members", query->is_members,
                  "Check read or write access to the cluster membership")
        ->excludes(lock);
    can->callback([&action, query] {
        action = [query](Context& context) { return explain_permission(context, *query); };
    });
}

}  // namespace gavel::cli
