// `gavel access` enables access control, shows the caller's identity and checks permissions.

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>

#include "base/hex.h"
#include "cli/access/access_call.h"
#include "cli/client/api_call.h"
#include "cli/commands/commands.h"
#include "cli/client/credentials.h"
#include "cli/exit_code.h"
#include "cli/doctor/survey.h"
#include "cli/output/text.h"

namespace gavel::cli {
namespace {

int enable_access(const Context& context) {
    Client client(context.endpoints);
    const auto answer =
        call_json(client, {.method = "POST", .target = "/v1/access/enable", .needs_key = true});
    if (!answer) return context.fail(answer.error());
    const bool changed = answer->value("changed", false);
    tell_change(context, *answer,
                changed ? "access control enabled" : "access control is already enabled");
    if (changed && context.format == Format::table) {
        context.say(
            "anonymous access is still unrestricted; give each client an identity, then run: gavel "
            "identity set anonymous --no-policies");
    }
    return exit_success;
}

// All members are queried, because each one knows only its own clients.
void add_anonymous_callers(const Context& context, nlohmann::json& told) {
    constexpr std::chrono::seconds patience{2};
    // At the members' TCP ports, this caller would itself count as anonymous.
    const auto& credentials = context.endpoints.front().credentials;
    const bool has_no_proof =
        text_of(told, "proof") == "socket" && !(credentials && credentials->has_certificate());
    const Survey survey = has_no_proof ? take_survey_of(context.endpoints, patience)
                                       : take_survey(context.endpoints, patience);
    const Asked* best = survey.best();
    if (best == nullptr) return;
    std::set<std::string> addresses;
    told["members_not_asked"] = nlohmann::json::array();
    for (const KnownMember& member : best->members) {
        const Asked* asked = survey.find(member.id);
        if (asked == nullptr) {
            told["members_not_asked"].push_back(member.name);
        } else {
            const auto& own = asked->status.access.anonymous_addresses;
            addresses.insert(own.begin(), own.end());
        }
    }
    told["anonymous_addresses"] = addresses;
}

int access_status(const Context& context) {
    Client client(context.endpoints);
    auto told = call_json(client, {.target = "/v1/access"});
    if (!told) return context.fail(told.error());
    const bool is_on = told->value("enabled", false);
    // For other callers, the survey would itself count as anonymous or be rejected.
    if (is_on && told->value("operator", false)) add_anonymous_callers(context, *told);
    if (context.format == Format::value) {
        context.out << printable(text_of(*told, "identity")) << '\n';
        return exit_success;
    }
    if (context.format != Format::table) {
        print_json(context, *told);
        return exit_success;
    }
    const auto line = [&](const char* heading, const std::string& text) {
        context.out << heading << printable(text) << '\n';
    };
    line("access control  ", !is_on ? "disabled: all clients have full access"
                             : told->value("narrowed", false)
                                 ? "enabled"
                                 : "enabled, but anonymous access is unrestricted");
    if (!is_on) return exit_success;
    const std::string proof = text_of(*told, "proof");
    line("identity        ",
         text_of(*told, "identity") + (proof == "none" ? "" : ", authenticated by " + proof));
    const std::string policies = joined_texts(*told, "policies");
    line("policies        ", told->value("operator", false) ? "administrator"
                             : policies.empty()             ? "none"
                                                            : policies);
    if (!told->contains("anonymous_addresses")) return exit_success;
    const std::string addresses = joined_texts(*told, "anonymous_addresses");
    const std::string missing = joined_texts(*told, "members_not_asked");
    line("anonymous       ", (addresses.empty() ? "no clients" : addresses) +
                                 " in the last 10 minutes" +
                                 (missing.empty() ? "" : "; not queried: " + missing));
    return exit_success;
}

struct Question {
    std::string identity{};
    std::string verb{};
    std::string name{};
    bool of_a_lock{};
    bool of_members{};
};

int explain_right(const Context& context, const Question& question) {
    const bool of_a_lock =
        question.of_a_lock || question.verb == "acquire" || question.verb == "break";
    const std::string realm = question.of_members ? "members" : of_a_lock ? "locks" : "config";
    Client client(context.endpoints);
    const auto answer = call_json(
        client, {.target = "/v1/access/can?identity=" + percent_encode(question.identity) +
                           "&verb=" + percent_encode(question.verb) + "&realm=" + realm +
                           "&name=" + percent_encode(question.name)});
    if (!answer) return context.fail(answer.error());
    const bool is_allowed = answer->value("allowed", false);
    if (context.format == Format::value) {
        context.out << (is_allowed ? "yes" : "no") << '\n';
    } else if (context.format != Format::table) {
        print_json(context, *answer);
    } else if (is_allowed) {
        const std::string rule =
            answer->contains("rule") ? rule_text(answer->at("rule")) : "operator";
        context.out << printable("yes: policy " + text_of(*answer, "policy") + ", " + rule) << '\n';
    } else {
        context.out << printable("no: " + text_of(*answer, "detail")) << '\n';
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
            "status", "Show your identity and policies; administrators also see anonymous clients")
        ->callback([&action] { action = access_status; });

    auto question = std::make_shared<Question>();
    auto* can =
        group->add_subcommand("can", "Check whether an identity has a permission, and explain why");
    can->add_option("IDENTITY", question->identity, "Identity name")->required();
    can->add_option("VERB", question->verb, "Operation to check")
        ->required()
        ->check(CLI::IsMember(
            {"read", "write", "acquire", "break", "quota", "schema", "history", "backup"}));
    can->add_option("NAME", question->name,
                    "Key or lock name, or a prefix that ends with '/' (default: all)");
    auto* lock = can->add_flag("--of-lock", question->of_a_lock,
                               "Check read access to a lock instead of a key");
    can->add_flag("--of-members", question->of_members,
                  "Check read or write access to the cluster membership")
        ->excludes(lock);
    can->callback([&action, question] {
        action = [question](Context& context) { return explain_right(context, *question); };
    });
}

}  // namespace gavel::cli
