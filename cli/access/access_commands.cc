// `gavel access` enables access control, shows the caller's identity and checks permissions.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>

#include "base/hex.h"
#include "base/text_format.h"
#include "cli/access/access_call.h"
#include "cli/client/credentials.h"
#include "cli/commands.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/runner.h"
#include "cli/survey/survey.h"

namespace gavel::cli {
namespace {

void enable_access(const Context& context) {
    const auto response = request(context, write_call("POST", "/v1/access/enable"));
    const bool changed = response.value("changed", false);
    print_access_change(context, response,
                        changed ? "access control enabled" : "access control is already enabled");
    if (changed && context.format == Format::table) {
        context.say(
            "anonymous access is still unrestricted; give each client an identity, then run: gavel "
            "identity set anonymous --no-policies");
    }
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

void print_access_status(const Context& context, const nlohmann::json& status) {
    const bool is_on = status.value("enabled", false);
    const auto line = [&](const char* heading, const std::string& text) {
        context.out << heading << printable(text) << '\n';
    };
    line("access control  ", !is_on ? "disabled: all clients have full access"
                             : status.value("narrowed", false)
                                 ? "enabled"
                                 : "enabled, but anonymous access is unrestricted");
    if (!is_on) return;
    const std::string proof = text_of(status, "proof");
    line("identity        ",
         text_of(status, "identity") + (proof == "none" ? "" : ", authenticated by " + proof));
    const std::string policies = join_list(texts_in(status, "policies"), ",");
    line("policies        ", status.value("operator", false) ? "administrator"
                             : policies.empty()              ? "none"
                                                             : policies);
    if (const std::string limits = limits_text(status); !limits.empty())
        line("limits          ", limits);
    if (!status.contains("anonymous_addresses")) return;
    const std::string addresses = join_list(texts_in(status, "anonymous_addresses"), ",");
    const std::string missing = join_list(texts_in(status, "members_not_asked"), ",");
    line("anonymous       ", (addresses.empty() ? "no clients" : addresses) +
                                 " in the last 10 minutes" +
                                 (missing.empty() ? "" : "; not queried: " + missing));
}

void access_status(const Context& context) {
    auto status = request(context, {.target = "/v1/access"});
    // For other callers, the survey would itself count as anonymous or be rejected.
    if (status.value("enabled", false) && status.value("operator", false))
        add_anonymous_callers(context, status);
    print_result(context, status, printable(text_of(status, "identity")),
                 [&] { print_access_status(context, status); });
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
    const auto response =
        request(context, {.target = "/v1/access/can?identity=" + percent_encode(query.identity) +
                                    "&verb=" + percent_encode(query.verb) + "&realm=" + realm +
                                    "&name=" + percent_encode(query.name)});
    const bool is_allowed = response.value("allowed", false);
    const std::string rule =
        response.contains("rule") ? rule_text(response.at("rule")) : "operator";
    const std::string why = is_allowed ? "policy " + text_of(response, "policy") + ", " + rule
                                       : text_of(response, "detail");
    const std::string verdict = is_allowed ? "yes" : "no";
    print_result(context, response, verdict, printable(verdict + ": " + why));
    return is_allowed ? exit_success : exit_else;
}

}  // namespace

void add_access_commands(Command& app) {
    auto& group =
        app.add_command("access", "Enable access control and check permissions",
                        {.group = HelpGroup::security,
                         .examples = "gavel --endpoint unix:/run/gavel/gaveld.sock access enable\n"
                                     "gavel access can ci write app/motd"});
    group
        .add_command("enable",
                     "Enable access control; anonymous access stays unrestricted at first",
                     {.footer = "Run this on a member's host, as root or as the user that runs "
                                "gaveld. The member must have been started with --socket PATH.\n"
                                "\n"
                                "Example:\n"
                                "  gavel --endpoint unix:PATH access enable"})
        .runs(enable_access);
    group
        .add_command(
            "status",
            "Show your identity, policies and limits; administrators also see anonymous clients")
        .runs(access_status);

    auto& can =
        group.add_command("can", "Check whether an identity has a permission, and explain why");
    auto& query = can.runs(explain_permission);
    can.add_argument("IDENTITY", query.identity, "Identity name");
    can.add_argument("VERB", query.verb, "Operation to check")
        ->check(CLI::IsMember(
            {"read", "write", "acquire", "break", "quota", "schema", "history", "backup"}));
    can.add_option("NAME", query.name,
                   "Key or lock name, or a prefix that ends with '/' (default: all)");
    auto* lock =
        can.add_flag("--of-lock", query.is_lock, "Check read access to a lock instead of a key");
    can.add_flag("--of-members", query.is_members,
                 "Check read or write access to the cluster membership")
        ->excludes(lock);
}

}  // namespace gavel::cli
