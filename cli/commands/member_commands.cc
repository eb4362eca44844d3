#include <absl/strings/str_split.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/address.h"
#include "base/hex.h"
#include "cli/arguments/author.h"
#include "cli/arguments/help.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/output/streams.h"
#include "cli/runner.h"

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

struct Newcomer : Terms {
    std::string name{};
    std::string peer_address{};
    std::string client_address{};
    bool voter = false;
};

struct MemberChange : Terms {
    std::string member{};
    std::string peer_address{};
};

struct NewVoters : Terms {
    std::vector<std::string> lists{};
    std::vector<std::string> members{};  // Those of all lists.
};

struct TransferOptions {
    std::string member{};
    bool force = false;
};

std::string query_of(const Terms& terms) {
    std::vector<std::string> parts;
    if (terms.dry_run) parts.emplace_back("dry_run=true");
    if (terms.force) parts.emplace_back("force=true");
    if (terms.epoch) parts.push_back("epoch=" + std::to_string(*terms.epoch));
    return parts.empty() ? "" : '?' + join_list(parts, "&");
}

std::string role_of(const json& member) {
    return text_of(member, "role") + (flag_in(member, "wants_vote") ? ", promotion pending" : "");
}

// "member 4 (n4)"
std::string member_called(const json& member) {
    return "member " + text_of(member, "member_id") + " (" + text_of(member, "name") + ")";
}

// Lists.

void list_members(const Context& context) {
    const auto answer = request(context, {.target = "/v1/members"});
    const std::string leader = text_of(answer, "leader_id");
    const Column role{"ROLE", [&leader](const json& member) {
                          const bool leads = text_of(member, "member_id") == leader;
                          return leads ? Cell(role_of(member) + ", leader", Tone::good)
                                       : Cell(role_of(member));
                      }};
    print_list(context, array_in(answer, "members"),
               {column("MEMBER", "member_id"), column("NAME", "name"), role,
                column("CLIENTS", "client_address"), column("PEERS", "peer_address"),
                column("APPLIED", "applied"), column("LAG", "lag"),
                column("LAST CONTACT", "last_contact"), column("VERSION", "version")},
               "name");
    if (context.format != Format::table) return;
    for (const auto& member : array_in(answer, "members")) {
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
    for (const auto& epoch : array_in(answer, "pending")) {
        const std::string learners = join_list(texts_in(epoch, "learners"));
        context.out << "epoch " << text_of(epoch, "epoch") << " takes effect at slot "
                    << text_of(epoch, "from_slot") << ": voters "
                    << join_list(texts_in(epoch, "voters"))
                    << (learners.empty() ? "" : "; learners " + learners) << '\n';
    }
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
        sets.add({name, join_list(texts_in(set, "voters")), text_of(set, "live"),
                  text_of(set, "quorum"), text_of(set, "faults_tolerated")});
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
    print_list(context, array_in(plan, "members"),
               {column_or("MEMBER", "member_id", "new"),
                column("NAME", "name"),
                {"ROLE", role_of},
                {"REACHABLE", yes_or_no("reachable"), tone_of_answer},
                {"CAUGHT UP", yes_or_no("caught_up"), tone_of_answer},
                column("LAG", "lag"),
                column("LAST CONTACT", "last_contact")},
               "name");
    const auto reasons = array_in(plan, "reasons");
    if (!reasons.empty()) context.out << '\n';
    for (const auto& reason : reasons) {
        const std::string level = text_of(reason, "level");
        context.out << Verbatim{painted(printable(level), tone_of_level(level), context.color)}
                    << ": " << text_of(reason, "detail") << " (" << text_of(reason, "code")
                    << ")\n";
    }
}

// What would not be done is an error, for scripts that ask first.
void show_plan(const Context& context, const json& plan, const Terms& terms) {
    const std::string verdict = text_of(plan, "verdict");
    print_result(context, plan, verdict, [&] { print_plan(context, plan); });
    if (verdict == "safe" || (verdict == "unsafe" && terms.force)) return;
    // The real run fails with the first reason.
    const json reasons = array_in(plan, "reasons");
    const bool is_unknown =
        !reasons.empty() && text_of(reasons.front(), "code") == "no-such-member";
    throw CommandFailure("", is_unknown ? exit_not_found : exit_conflict);
}

// Changes.

json ask_for_change(const Context& context, Call call, const Terms& terms) {
    add_note(call, context, terms.note);
    call.target += query_of(terms);
    call.needs_key = !terms.dry_run;
    call.attempt_limit = change_attempt_limit;
    call.patience = change_patience;
    return request(context, call);
}

CommandFailure unsettled(const json& answer, const Terms& terms) {
    const std::string behind = join_list(texts_in(answer, "behind", member_called));
    const std::string needed = join_list(texts_in(answer, "still_needed", member_called));
    return CommandFailure(
        "not-settled: the change is committed, but the new voters cannot operate on their own yet" +
            (behind.empty() ? "" : "; lagging: " + behind) + "; keep " +
            (needed.empty() ? "all members" : needed) + " running and retry the command" +
            (terms.epoch ? " without --epoch" : ""),
        exit_in_doubt);
}

void show_change(const Context& context, const json& answer, const Terms& terms,
                 const std::string& done) {
    if (terms.dry_run) return show_plan(context, answer, terms);
    const bool governs = flag_in(answer, "governs");
    const std::string epoch = text_of(answer, "epoch");
    print_result(context, answer, epoch, [&] {
        if (governs) context.out << done << ": epoch " << epoch << " is in effect\n";
    });
    if (!governs) throw unsettled(answer, terms);
}

void add_member(const Context& context, const Newcomer& newcomer) {
    json body{{"name", newcomer.name},
              {"peer_address", newcomer.peer_address},
              {"role", newcomer.voter ? "voter" : "learner"}};
    if (!newcomer.client_address.empty()) body["client_address"] = newcomer.client_address;
    check_utf8(body);
    const auto answer = ask_for_change(
        context, {.method = "POST", .target = "/v1/members", .body = body.dump()}, newcomer);
    if (newcomer.dry_run) return show_plan(context, answer, newcomer);
    print_result(context, answer, text_of(answer, "member_id"),
                 "added " + member_called(answer) + ": " + role_of(answer) +
                     ", effective at slot " + text_of(answer, "from_slot"));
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
std::vector<Named> resolve(const Context& context, const std::vector<std::string>& texts,
                           bool or_removed = false) {
    const auto answer = request(context, {.target = "/v1/members"});
    json members = array_in(answer, "members");
    const json removed = or_removed ? array_in(answer, "removed") : json::array();
    for (auto each = removed.rbegin(); each != removed.rend(); ++each) members.push_back(*each);
    std::vector<Named> named;
    for (const auto& text : texts) {
        named.push_back(find(members, text));
        if (!named.back().id.empty()) continue;
        if (text.find_first_not_of("0123456789") != std::string::npos) {
            throw CommandFailure("member-not-found: no member is named " + text, exit_not_found);
        }
        // JSON takes no leading zeros.
        const std::string id = text.substr(
            std::min(text.find_first_not_of('0'), std::max<std::size_t>(text.size(), 1) - 1));
        named.back() = {id, "member " + id};
    }
    return named;
}

// Of one member: its path is the member's with `tail`.
void change_one(const Context& context, const MemberChange& change, const Call& call,
                const std::string& verb) {
    const bool removes = call.method == "DELETE";
    const Named named = resolve(context, {change.member}, removes).at(0);
    Call complete = call;
    complete.target = "/v1/members/" + percent_encode(named.id) + call.target;
    const auto answer = ask_for_change(context, std::move(complete), change);
    // The member that told the names may have been behind.
    const Named other = removes ? find(array_in(answer, "members"), change.member) : Named{};
    if (!other.id.empty() && other.id != named.id) {
        throw CommandFailure(
            "epoch-mismatch: " + named.called + " has been removed, but " + other.called +
                " now has the same name; to remove that member too, specify its ID",
            exit_conflict);
    }
    show_change(context, answer, change, verb + ' ' + named.called);
}

void update_member(const Context& context, const MemberChange& change) {
    const json body{{"peer_address", change.peer_address}};
    check_utf8(body);
    change_one(context, change, {.method = "PUT", .body = body.dump()},
               "recorded " + printable(change.peer_address) + " for");
}

void replace_voters(const Context& context, const NewVoters& voters) {
    std::vector<std::string> ids;
    for (const auto& each : resolve(context, voters.members)) ids.push_back(each.id);
    const Call call{.method = "PUT",
                    .target = "/v1/members",
                    .body = "{\"voters\":[" + join_list(ids, ",") + "]}"};
    show_change(context, ask_for_change(context, call, voters), voters,
                "set the voters to " + join_list(ids));
}

void transfer(const Context& context, const TransferOptions& options) {
    nlohmann::json body = json::object();
    std::string who;
    if (!options.member.empty()) {
        const Named named = resolve(context, {options.member}).at(0);
        const auto id = parse_integer<std::uint16_t>(named.id).value_or(0);
        if (id == 0) {
            throw CommandFailure("member-not-found: no member has the ID " + named.id,
                                 exit_not_found);
        }
        body["member_id"] = id;
        who = named.called;
    } else {
        // By its name, so that a repeat does not depose the one that took over.
        const auto answer = request(context, {.target = "/v1/members"});
        const auto leader = answer.value("leader_id", 0);
        if (leader != 0) body["instead_of"] = leader;
    }
    const auto answer =
        request(context, {.method = "POST",
                          .target = options.force ? "/v1/leader?force=true" : "/v1/leader",
                          .body = body.dump(),
                          .attempt_limit = change_attempt_limit,
                          .patience = change_attempt_limit});
    const std::string leader = text_of(answer, "leader_id");
    print_result(context, answer, leader,
                 (who.empty() ? "member " + leader : who) + " is now the leader");
}

std::string not_empty(const std::string& text) {
    return text.empty() ? "expected a member ID or name, but got an empty value" : "";
}

void add_terms(Command& command, Terms& terms) {
    command.add_flag("--dry-run", terms.dry_run, "Show the plan without changing anything");
    command.add_flag("--force", terms.force, "Apply the change even if it is unsafe");
    command.add_number("--epoch", terms.epoch,
                       "Apply the change only if this is still the latest membership epoch", 1);
    add_note_options(command, terms.note);
}

void add_peer_address(Command& command, std::string& address) {
    command
        .add_argument("--peer-address", address, "Address at which other members reach this member")
        ->type_name("HOST:PORT");
}

void add_add(Command& group) {
    auto& command = group.add_command(
        "add", "Add a member as a learner",
        {.examples = "gavel member add n4 --peer-address n4.example.com:7500 --voter"});
    auto& newcomer = command.runs(add_member);
    command.add_argument("NAME", newcomer.name, "Name of the new member");
    add_peer_address(command, newcomer.peer_address);
    command.add_option("--client-address", newcomer.client_address,
                       "Address at which clients will reach this member; validated but not stored");
    command.add_flag("--voter", newcomer.voter,
                     "Promote the member to a voter once it has caught up");
    add_terms(command, newcomer);
}

void describe_change(Command& command, const Call& call, const std::string& verb) {
    auto& change = command.runs(change_one, call, verb);
    command.add_argument("MEMBER", change.member, "Member ID or name")->check(not_empty);
    add_terms(command, change);
}

void add_update(Command& group) {
    auto& command = group.add_command("update", "Change the recorded peer address of a member");
    auto& change = command.runs(update_member);
    command.add_argument("MEMBER", change.member, "Member ID or name")->check(not_empty);
    add_peer_address(command, change.peer_address);
    add_terms(command, change);
}

void add_replace(Command& group) {
    auto& command = group.add_command(
        "replace", "Replace the set of voters; voters that are not listed are removed",
        {.examples = "gavel member replace n1,n2,n4 --dry-run"});
    auto& voters = command.runs(replace_voters);
    command
        .add_option("MEMBERS", voters.lists,
                    "Comma-separated IDs or names of the new voters, such as 1,2,4")
        ->required()
        ->each([&voters](const std::string& list) {
            // CLI11's own splitting drops an empty piece, and with it a voter: "$A,$UNSET,$C".
            for (const auto member : absl::StrSplit(list, ',')) {
                if (member.empty()) throw CLI::ValidationError(not_empty(""));
                voters.members.emplace_back(member);
            }
        });
    add_terms(command, voters);
}

void add_transfer(Command& group) {
    auto& command = group.add_command("transfer", "Transfer leadership to another voter");
    auto& options = command.runs(transfer);
    command
        .add_option("MEMBER", options.member,
                    "ID or name of the new leader (default: the most up-to-date other voter)")
        ->check(not_empty);
    command.add_flag("--force", options.force,
                     "Transfer even if the voter is unreachable or has not caught up");
}

}  // namespace

void add_member_commands(Command& app) {
    auto& group = app.add_command("member", "List, add and remove cluster members",
                                  {.group = HelpGroup::cluster,
                                   .reach = Reach::given_members,
                                   .examples = "gavel member ls\n"
                                               "gavel member rm n4 --dry-run"});
    group
        .add_command(
            "ls", "List the members",
            {.footer =
                 "Columns:\n"
                 "  CLIENTS, PEERS  Addresses at which clients and other members reach the member\n"
                 "  APPLIED         Last revision that the member has applied\n"
                 "  LAG             Number of commands by which the member is behind\n"
                 "  LAST CONTACT    Time since the last message from the member"})
        .runs(list_members);
    add_add(group);
    add_invite_command(group);
    describe_change(group.add_command("promote", "Promote a learner that has caught up to a voter"),
                    {.method = "POST", .target = "/promote"}, "promoted");
    describe_change(group.add_command("demote", "Demote a voter to a learner"),
                    {.method = "POST", .target = "/demote"}, "demoted");
    describe_change(group.add_command("rm", "Remove a member"), {.method = "DELETE"}, "removed");
    add_replace(group);
    add_update(group);
    add_can_stop_command(group);
    add_member_init_command(group);

    auto& leader = app.add_command("leader", "Transfer leadership",
                                   {.group = HelpGroup::cluster,
                                    .reach = Reach::given_members,
                                    .examples = "gavel leader transfer n2"});
    add_transfer(leader);
}

}  // namespace gavel::cli
