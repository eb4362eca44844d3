#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/address.h"
#include "base/hex.h"
#include "cli/arguments/author.h"
#include "cli/arguments/hints.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/client/endpoint.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/output/terminal_filter.h"

namespace gavel::cli {

namespace {

using nlohmann::json;
using std::chrono::milliseconds;

// A change is answered when the new set governs, or after ten seconds.
constexpr milliseconds change_attempt_limit{12'000};
constexpr milliseconds change_patience{35'000};

struct Terms {
    bool dry_run = false;
    bool force = false;
    std::optional<std::uint64_t> epoch{};
    Note note{};
};

struct Newcomer {
    std::string name{};
    std::string peer_address{};
    std::string client_address{};
    bool voter = false;
};

std::string query_of(const Terms& terms) {
    std::string query;
    const auto add = [&query](const std::string& part) {
        query += (query.empty() ? "?" : "&") + part;
    };
    if (terms.dry_run) add("dry_run=true");
    if (terms.force) add("force=true");
    if (terms.epoch) add("epoch=" + std::to_string(*terms.epoch));
    return query;
}

std::string joined(const json& object, const char* list) {
    std::string text;
    for (const auto& id : object.value(list, json::array())) {
        text += (text.empty() ? "" : ", ") + id.dump();
    }
    return text;
}

std::string role_of(const json& member) {
    return text_of(member, "role") + (flag_in(member, "wants_vote") ? ", promotion pending" : "");
}

// "member 4 (n4)"
std::string member_called(const json& member) {
    return "member " + text_of(member, "member_id") + " (" + text_of(member, "name") + ")";
}

// Lists.

int list_members(const Context& context) {
    Client client(context.endpoints);
    const auto answer = call_json(client, {.target = "/v1/members"});
    if (!answer) return context.fail(answer.error());
    const std::string leader = text_of(*answer, "leader_id");
    const Column role{"ROLE", [&leader](const json& member) {
                          const bool leads = text_of(member, "member_id") == leader;
                          return leads ? Cell(role_of(member) + ", leader", Tone::good)
                                       : Cell(role_of(member));
                      }};
    print_list(context, answer->value("members", json::array()),
               {column("MEMBER", "member_id"), column("NAME", "name"), role,
                column("CLIENTS", "client_address"), column("PEERS", "peer_address"),
                column("APPLIED", "applied"), column("LAG", "lag"),
                column("LAST CONTACT", "last_contact"), column("VERSION", "version")},
               "name");
    if (context.format != Format::table) return exit_success;
    for (const auto& member : answer->value("members", json::array())) {
        const std::string recorded = text_of(member, "recorded_address");
        const auto address = parse_address(recorded);
        const auto present = parse_address(text_of(member, "peer_address"));
        if (!address || !present || *address == *present) continue;
        context.err << text_of(member, "name") << " is recorded at " << recorded
                    << "; to record its new address, run: "
                    << suggested_command(context,
                                         {"member", "update", text_of(member, "member_id"),
                                          "--peer-address", text_of(member, "peer_address")})
                    << '\n';
    }
    for (const auto& epoch : answer->value("pending", json::array())) {
        const std::string learners = joined(epoch, "learners");
        context.out << "epoch " << text_of(epoch, "epoch") << " takes effect at slot "
                    << text_of(epoch, "from_slot") << ": voters " << joined(epoch, "voters")
                    << (learners.empty() ? "" : "; learners " + learners) << '\n';
    }
    return exit_success;
}

// Plans.

void print_plan(const Context& context, const json& plan) {
    const auto side = [&plan](const char* name) { return plan.value(name, json::object()); };
    const std::string verdict = text_of(plan, "verdict");
    const Tone tone = verdict == "safe" ? Tone::good : tone_of_level(verdict);
    context.out << Verbatim{painted(printable(verdict), tone, context.color)} << ": epoch "
                << text_of(plan, "epoch") << ", effective at slot " << text_of(plan, "from_slot")
                << " at the earliest\n\n";
    Table sets({"", "VOTERS", "LIVE", "QUORUM", "FAULTS TOLERATED"});
    for (const char* name : {"before", "after"}) {
        const json set = side(name);
        sets.add({name, joined(set, "voters"), text_of(set, "live"), text_of(set, "quorum"),
                  text_of(set, "faults_tolerated")});
    }
    sets.print(context);
    context.out << '\n';
    const auto yes_or_no = [](const char* member) {
        return [member](const json& each) {
            return std::string(flag_in(each, member) ? "yes" : "no");
        };
    };
    const auto tone_of_answer = [](const std::string& answer) {
        return answer == "no" ? Tone::warning : Tone::plain;
    };
    const Column id{"MEMBER", [](const json& member) {
                        const std::string text = text_of(member, "member_id");
                        return text.empty() ? "new" : text;
                    }};
    print_list(context, plan.value("members", json::array()),
               {id,
                column("NAME", "name"),
                {"ROLE", role_of},
                {"REACHABLE", yes_or_no("reachable"), tone_of_answer},
                {"CAUGHT UP", yes_or_no("caught_up"), tone_of_answer},
                column("LAG", "lag"),
                column("LAST CONTACT", "last_contact")},
               "name");
    const auto reasons = plan.value("reasons", json::array());
    if (!reasons.empty()) context.out << '\n';
    for (const auto& reason : reasons) {
        const std::string level = text_of(reason, "level");
        context.out << Verbatim{painted(printable(level), tone_of_level(level), context.color)}
                    << ": " << text_of(reason, "detail") << " (" << text_of(reason, "code")
                    << ")\n";
    }
}

// What would not be done is an error, for scripts that ask first.
int show_plan(const Context& context, const json& plan, const Terms& terms) {
    const std::string verdict = text_of(plan, "verdict");
    if (context.format == Format::table) {
        print_plan(context, plan);
    } else if (context.format == Format::value) {
        context.out << verdict << '\n';
    } else {
        print_json(context, plan);
    }
    const bool would_be_done = verdict == "safe" || (verdict == "unsafe" && terms.force);
    return would_be_done ? exit_success : exit_error;
}

// Changes.

Result<json, Failure> ask_for_change(const Context& context, Client& client, Call call,
                                     const Terms& terms) {
    add_note(call, context, terms.note);
    call.target += query_of(terms);
    call.needs_key = !terms.dry_run;
    call.attempt_limit = change_attempt_limit;
    call.patience = change_patience;
    return call_json(client, call);
}

std::string all_called(const json& answer, const char* list) {
    std::string text;
    for (const auto& member : answer.value(list, json::array()))
        text += (text.empty() ? "" : ", ") + member_called(member);
    return text;
}

Failure unsettled(const json& answer, const Terms& terms) {
    const std::string behind = all_called(answer, "behind");
    const std::string needed = all_called(answer, "still_needed");
    return {
        .code = "not-settled",
        .detail = "the change is committed, but the new voters cannot operate on their own yet" +
                  (behind.empty() ? "" : "; lagging: " + behind) + "; keep " +
                  (needed.empty() ? "all members" : needed) + " running and retry the command" +
                  (terms.epoch ? " without --epoch" : "")};
}

int show_change(const Context& context, const Result<json, Failure>& answer, const Terms& terms,
                const std::string& done) {
    if (!answer) return context.fail(answer.error());
    if (terms.dry_run) return show_plan(context, *answer, terms);
    const bool governs = flag_in(*answer, "governs");
    if (context.format == Format::value) {
        context.out << text_of(*answer, "epoch") << '\n';
    } else if (context.format != Format::table) {
        print_json(context, *answer);
    } else if (governs) {
        context.out << done << ": epoch " << text_of(*answer, "epoch") << " is in effect\n";
    }
    return governs ? exit_success : context.fail(unsettled(*answer, terms));
}

int add(const Context& context, const Newcomer& newcomer, const Terms& terms) {
    json body{{"name", newcomer.name},
              {"peer_address", newcomer.peer_address},
              {"role", newcomer.voter ? "voter" : "learner"}};
    if (!newcomer.client_address.empty()) body["client_address"] = newcomer.client_address;
    if (const auto failure = check_utf8(body)) return context.fail(*failure);
    Client client(context.endpoints);
    const auto answer = ask_for_change(
        context, client, {.method = "POST", .target = "/v1/members", .body = body.dump()}, terms);
    if (!answer) return context.fail(answer.error());
    if (terms.dry_run) return show_plan(context, *answer, terms);
    if (context.format == Format::value) {
        context.out << text_of(*answer, "member_id") << '\n';
    } else if (context.format != Format::table) {
        print_json(context, *answer);
    } else {
        context.out << "added " << member_called(*answer) << ": " << role_of(*answer)
                    << ", effective at slot " << text_of(*answer, "from_slot") << "\n";
    }
    return exit_success;
}

// Who is meant by digits, which are an id, or by a name.
struct Named {
    std::string id{};
    std::string called{};
};

Named find(const json& members, const std::string& text) {
    const bool is_id = text.find_first_not_of("0123456789") == std::string::npos;
    for (const auto& member : members) {
        if (text_of(member, is_id ? "member_id" : "name") == text) {
            return {text_of(member, "member_id"), member_called(member)};
        }
    }
    return {};
}

// Asks who is there. An id that is not among them goes to the cluster, which says so itself.
Result<std::vector<Named>, Failure> resolve(Client& client, const std::vector<std::string>& texts,
                                            bool or_removed = false) {
    const auto answer = call_json(client, {.target = "/v1/members"});
    if (!answer) return answer.error();
    json members = answer->value("members", json::array());
    const json removed = or_removed ? answer->value("removed", json::array()) : json::array();
    for (auto each = removed.rbegin(); each != removed.rend(); ++each) members.push_back(*each);
    std::vector<Named> named;
    for (const auto& text : texts) {
        named.push_back(find(members, text));
        if (!named.back().id.empty()) continue;
        if (text.find_first_not_of("0123456789") != std::string::npos) {
            return Failure{.code = "member-not-found", .detail = "no member is named " + text};
        }
        // JSON takes no leading zeros.
        const std::string id = text.substr(
            std::min(text.find_first_not_of('0'), std::max<std::size_t>(text.size(), 1) - 1));
        named.back() = {id, "member " + id};
    }
    return named;
}

// Of one member: its path is the member's with `tail`.
int change_one(const Context& context, const std::string& text, const Call& call,
               const Terms& terms, const std::string& verb) {
    Client client(context.endpoints);
    const bool removes = call.method == "DELETE";
    const auto named = resolve(client, {text}, removes);
    if (!named) return context.fail(named.error());
    Call complete = call;
    complete.target = "/v1/members/" + percent_encode(named->at(0).id) + call.target;
    const auto answer = ask_for_change(context, client, std::move(complete), terms);
    if (!answer && answer.error().code == "method-not-allowed") {
        return context.fail(
            Failure{.code = "needs-level",
                    .detail = "the member runs an older version of gaveld that does not support "
                              "this change; upgrade all members, then run 'gavel upgrade'"});
    }
    // The member that told the names may have been behind.
    const Named other =
        answer && removes ? find(answer->value("members", json::array()), text) : Named{};
    if (!other.id.empty() && other.id != named->at(0).id) {
        return context.fail(
            {.code = "epoch-mismatch",
             .detail = named->at(0).called + " has been removed, but " + other.called +
                       " now has the same name; to remove that member too, specify its ID"});
    }
    return show_change(context, answer, terms, verb + ' ' + named->at(0).called);
}

int replace(const Context& context, const std::vector<std::string>& texts, const Terms& terms) {
    Client client(context.endpoints);
    const auto named = resolve(client, texts);
    if (!named) return context.fail(named.error());
    std::string ids;
    std::string shown;
    for (const auto& each : *named) {
        ids += (ids.empty() ? "" : ",") + each.id;
        shown += (shown.empty() ? "" : ", ") + each.id;
    }
    const Call call{.method = "PUT", .target = "/v1/members", .body = "{\"voters\":[" + ids + "]}"};
    return show_change(context, ask_for_change(context, client, call, terms), terms,
                       "set the voters to " + shown);
}

int transfer(const Context& context, const std::string& text, bool force) {
    Client client(context.endpoints);
    nlohmann::json body = json::object();
    std::string who;
    if (!text.empty()) {
        const auto named = resolve(client, {text});
        if (!named) return context.fail(named.error());
        std::uint16_t id = 0;
        const auto& digits = named->at(0).id;
        const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), id);
        if (error != std::errc{} || id == 0) {
            return context.fail(
                {.code = "member-not-found", .detail = "no member has the ID " + digits});
        }
        body["member_id"] = id;
        who = named->at(0).called;
    } else {
        // By its name, so that a repeat does not depose the one that took over.
        const auto answer = call_json(client, {.target = "/v1/members"});
        if (!answer) return context.fail(answer.error());
        const auto leader = answer->value("leader_id", 0);
        if (leader != 0) body["instead_of"] = leader;
    }
    const auto answer = call_json(client, {.method = "POST",
                                           .target = force ? "/v1/leader?force=true" : "/v1/leader",
                                           .body = body.dump(),
                                           .attempt_limit = change_attempt_limit,
                                           .patience = change_attempt_limit});
    if (!answer) return context.fail(answer.error());
    const std::string leader = text_of(*answer, "leader_id");
    if (context.format == Format::value) {
        context.out << leader << '\n';
    } else if (context.format != Format::table) {
        print_json(context, *answer);
    } else {
        context.out << (who.empty() ? "member " + leader : who) << " is now the leader\n";
    }
    return exit_success;
}

std::string not_empty(const std::string& text) {
    return text.empty() ? "expected a member ID or name, but got an empty value" : "";
}

void add_terms(CLI::App& command, Terms& terms) {
    command.add_flag("--dry-run", terms.dry_run, "Show the plan without changing anything");
    command.add_flag("--force", terms.force, "Apply the change even if it is unsafe");
    add_number(command, "--epoch", terms.epoch,
               "Apply the change only if this is still the latest membership epoch", 1);
    add_note_options(command, terms.note);
}

void add_add(CLI::App& group, Action& action) {
    auto newcomer = std::make_shared<Newcomer>();
    auto terms = std::make_shared<Terms>();
    auto* command = group.add_subcommand("add", "Add a member as a learner");
    command->add_option("NAME", newcomer->name, "Name of the new member")->required();
    command
        ->add_option("--peer-address", newcomer->peer_address,
                     "Address at which other members reach this member")
        ->type_name("HOST:PORT")
        ->required();
    command->add_option(
        "--client-address", newcomer->client_address,
        "Address at which clients will reach this member; validated but not stored");
    command->add_flag("--voter", newcomer->voter,
                      "Promote the member to a voter once it has caught up");
    add_terms(*command, *terms);
    command->callback([&action, newcomer, terms] {
        action = [newcomer, terms](Context& context) { return add(context, *newcomer, *terms); };
    });
}

void add_change(CLI::App& group, Action& action, const std::string& name, const std::string& help,
                const Call& call, const std::string& verb) {
    auto member = std::make_shared<std::string>();
    auto terms = std::make_shared<Terms>();
    auto* command = group.add_subcommand(name, help);
    command->add_option("MEMBER", *member, "Member ID or name")->required()->check(not_empty);
    add_terms(*command, *terms);
    command->callback([&action, member, terms, call, verb] {
        action = [member, terms, call, verb](Context& context) {
            return change_one(context, *member, call, *terms, verb);
        };
    });
}

void add_update(CLI::App& group, Action& action) {
    auto member = std::make_shared<std::string>();
    auto address = std::make_shared<std::string>();
    auto terms = std::make_shared<Terms>();
    auto* command = group.add_subcommand("update", "Change the recorded peer address of a member");
    command->add_option("MEMBER", *member, "Member ID or name")->required()->check(not_empty);
    command
        ->add_option("--peer-address", *address, "Address at which other members reach this member")
        ->type_name("HOST:PORT")
        ->required();
    add_terms(*command, *terms);
    command->callback([&action, member, address, terms] {
        action = [member, address, terms](Context& context) {
            const json body{{"peer_address", *address}};
            if (const auto failure = check_utf8(body)) return context.fail(*failure);
            return change_one(context, *member, {.method = "PUT", .body = body.dump()}, *terms,
                              "recorded " + printable(*address) + " for");
        };
    });
}

void add_replace(CLI::App& group, Action& action) {
    auto lists = std::make_shared<std::vector<std::string>>();
    auto voters = std::make_shared<std::vector<std::string>>();
    auto terms = std::make_shared<Terms>();
    auto* command = group.add_subcommand(
        "replace", "Replace the set of voters; voters that are not listed are removed");
    command
        ->add_option("MEMBERS", *lists,
                     "Comma-separated IDs or names of the new voters, such as 1,2,4")
        ->required()
        ->each([voters](const std::string& list) {
            // CLI11's own splitting drops an empty piece, and with it a voter: "$A,$UNSET,$C".
            for (std::size_t from = 0; from <= list.size();) {
                const std::size_t to = std::min(list.find(',', from), list.size());
                voters->push_back(list.substr(from, to - from));
                if (to == from) throw CLI::ValidationError(not_empty(""));
                from = to + 1;
            }
        });
    add_terms(*command, *terms);
    command->callback([&action, voters, lists, terms] {
        action = [voters, terms](Context& context) { return replace(context, *voters, *terms); };
    });
}

void add_transfer(CLI::App& group, Action& action) {
    auto member = std::make_shared<std::string>();
    auto force = std::make_shared<bool>(false);
    auto* command = group.add_subcommand("transfer", "Transfer leadership to another voter");
    command
        ->add_option("MEMBER", *member,
                     "ID or name of the new leader (default: the most up-to-date other voter)")
        ->check(not_empty);
    command->add_flag("--force", *force,
                      "Transfer even if the voter is unreachable or has not caught up");
    command->callback([&action, member, force] {
        action = [member, force](Context& context) { return transfer(context, *member, *force); };
    });
}

}  // namespace

void add_member_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("member", "List, add and remove cluster members");
    group->require_subcommand(1);
    group->add_subcommand("ls", "List the members")
        ->footer(
            "Columns:\n"
            "  CLIENTS, PEERS  Addresses at which clients and other members reach the member\n"
            "  APPLIED         Last slot of the log that the member has applied\n"
            "  LAG             Number of slots by which the member is behind\n"
            "  LAST CONTACT    Time since the last message from the member")
        ->callback([&action] { action = list_members; });
    add_add(*group, action);
    add_invite_command(*group, action);
    add_change(*group, action, "promote", "Promote a learner that has caught up to a voter",
               {.method = "POST", .target = "/promote"}, "promoted");
    add_change(*group, action, "demote", "Demote a voter to a learner",
               {.method = "POST", .target = "/demote"}, "demoted");
    add_change(*group, action, "rm", "Remove a member", {.method = "DELETE"}, "removed");
    add_replace(*group, action);
    add_update(*group, action);
    add_can_stop_command(*group, action);

    auto* leader = app.add_subcommand("leader", "Transfer leadership");
    leader->require_subcommand(1);
    add_transfer(*leader, action);
}

}  // namespace gavel::cli
