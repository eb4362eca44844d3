#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>

#include "alarms/catalogue.h"
#include "cli/client/client.h"
#include "cli/commands.h"
#include "cli/common/text.h"
#include "cli/doctor/diagnosis.h"
#include "cli/doctor/procedure_diagnosis.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/output/streams.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds doctor_patience{3000};
// An election has ended by then, if it can, and whoever is there was heard from once more.
constexpr milliseconds passing{2500};
constexpr int exit_problems = 1;

std::string summary(const Survey& survey) {
    const Asked& best = *survey.best();
    const Margin margin = margin_of(survey);
    std::string leader = survey.is_partial() ? "leader unknown" : "no leader";
    for (const auto& member : best.members) {
        if (member.id == best.status.leader) leader = member.name + " is the leader";
    }
    const std::string head = count_text(best.members.size(), "member") + ", " + leader + ", ";
    if (margin.lacks_quorum()) return head + "quorum lost";
    if (margin.unsure > 0) return head + "fault tolerance unknown";
    return head + std::to_string(std::max(margin.tolerated(), 0L)) + " of " +
           count_text(margin.voters, "voter") + " can fail";
}

void print_for_people(const Context& context, const Survey& survey,
                      const std::vector<Finding>& findings) {
    for (const auto& finding : findings) {
        const std::string who = finding.who.empty() ? "" : finding.who + ": ";
        const std::string level = to_string(finding.level);
        const std::string alarm =
            finding.alarm ? ' ' + std::string(definition_of(*finding.alarm).name) : "";
        context.out << Verbatim{painted(level, tone_of_level(level), context.color)} << ": "
                    << printable(who + finding.what + " (" + finding.code + alarm + ")") << "\n    "
                    << printable(finding.advice) << '\n';
    }
    const bool healthy = is_healthy(findings);
    context.out << (findings.empty() ? "" : "\n")
                << Verbatim{painted(healthy ? "healthy" : "not healthy",
                                    healthy ? Tone::good : Tone::bad, context.color)}
                << ": " << printable(summary(survey)) << '\n';
}

nlohmann::json finding_json(const Finding& finding) {
    nlohmann::json document{{"level", to_string(finding.level)},
                            {"code", finding.code},
                            {"who", finding.who},
                            {"what", finding.what},
                            {"advice", finding.advice}};
    if (finding.alarm) document["alarm"] = definition_of(*finding.alarm).name;
    return document;
}

nlohmann::json finding_json(const Asked& asked) {
    using nlohmann::json;
    return {{"url", asked.url},
            {"given", asked.given},
            {"member_id", asked.answered() ? json(asked.status.id) : json()},
            {"error", asked.answered() ? json() : json(asked.error)}};
}

void print(const Context& context, const Survey& survey, const std::vector<Finding>& findings) {
    auto all = nlohmann::json::array();
    for (const auto& finding : findings) all.push_back(finding_json(finding));
    const Margin margin = margin_of(survey);
    nlohmann::json document{
        {"healthy", is_healthy(findings)}, {"cluster_id", survey.best()->status.cluster},
        {"voters", margin.voters},         {"alive", margin.alive},
        {"quorum", margin.quorum},         {"tolerated", margin.tolerated()},
        {"unsure", margin.unsure}};
    switch (context.format) {
        case Format::table:
            return print_for_people(context, survey, findings);
        case Format::value:
            for (const auto& finding : findings) context.out << finding.code << '\n';
            if (findings.empty()) context.out << "healthy\n";
            return;
        case Format::jsonl:
            print_json(context, document);
            for (const auto& finding : all) print_json(context, finding);
            return;
        case Format::json:
            document["asked"] = nlohmann::json::array();
            for (const auto& asked : survey.asked) document["asked"].push_back(finding_json(asked));
            document["findings"] = all;
            return print_json(context, document);
    }
}

// A caller without the right to read them gets the other findings all the same.
void complete_survey(const Context& context, Survey& survey) {
    survey.cluster = context.cluster;
    // Only at a given endpoint is the caller who it meant to be: a socket needs no token.
    const auto given = std::ranges::find_if(context.endpoints, [&](const Endpoint& endpoint) {
        const auto asked = std::ranges::find(survey.asked, endpoint.url(), &Asked::url);
        return asked != survey.asked.end() && asked->answered() && !asked->lacks_state &&
               asked->status.cluster == survey.best()->status.cluster;
    });
    if (given == context.endpoints.end()) return;
    Client client = Client::of_member(*given);
    const auto turns =
        read_restart_queue(client, {.attempt_limit = doctor_patience, .patience = milliseconds{0}},
                           true, survey.best()->members);
    if (turns) survey.turns = *turns;
}

int doctor(const Context& context) {
    Survey survey = take_survey(context.endpoints, doctor_patience);
    if (survey.best() == nullptr) {
        for (const auto& asked : survey.asked) context.report(CommandFailure(asked.error));
        if (std::ranges::any_of(survey.asked, &Asked::lacks_state)) {
            throw CommandFailure(
                "only a joining member responded; add the endpoint of an existing member");
        }
        if (std::ranges::any_of(survey.asked, is_mismatched))
            throw CommandFailure(advice_on_mismatch, exit_unavailable);
        if (std::ranges::any_of(survey.asked, &Asked::refuses_caller))
            throw CommandFailure(
                "gavel doctor needs an identity with permission to read the member list",
                exit_denied);
        throw CommandFailure(
            "no member responded; check the endpoints and that gaveld is running, or start a test "
            "cluster with 'gavel playground'",
            exit_unavailable);
    }
    complete_survey(context, survey);
    auto findings = diagnose(survey);
    if (is_passing(findings) || may_have_ended(survey)) {
        context.client().pause(passing);
        Survey later = take_survey(context.endpoints, doctor_patience);
        if (later.best() != nullptr) {
            survey = std::move(later);
            complete_survey(context, survey);
            findings = diagnose(survey);
        }
    }
    print(context, survey, findings);
    return is_healthy(findings) ? exit_success : exit_problems;
}

}  // namespace

void add_doctor_command(Command& app) {
    app.add_command(
           "doctor", "Diagnose problems in the cluster and suggest fixes",
           {.group = HelpGroup::monitoring,
            .listed_before = "ready",
            .examples = "gavel doctor\n"
                        "gavel doctor -o json",
            .footer = "Exit code: 0 if the cluster is healthy, 1 if it has problems, 125 if no "
                      "member responds.",
            .manual =
                "Queries every endpoint and every member that the endpoints list. Each finding has "
                "a level, a description and advice. Warnings and notes do not count as problems."})
        .runs(doctor);
}

}  // namespace gavel::cli
