#include <algorithm>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/json/json.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "api/text.h"
#include "api/write/deduplication.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "base/hex.h"
#include "core/membership/member_plan.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::MembersChanged;
using statemachine::Role;

// Long enough for a redial, and for a member that hears no leader to count as cut off.
constexpr std::chrono::milliseconds doubt_lasts{3'000};
constexpr std::chrono::milliseconds doubt_interval{50};
constexpr std::uint64_t named_level_max = 99'999;
constexpr std::size_t voters_listed_max = statemachine::Limits{}.members;

// What all changes may be asked with.
struct Terms {
    bool dry_run{};
    bool force{};
    std::optional<std::uint64_t> epoch{};  // The newest that the client knew.
};

Result<Terms, Problem> terms_of(const Call& call) {
    RequestReader request(call);
    const Terms terms{request.flag("dry_run"), request.permission("force"),
                      request.number("epoch")};
    if (terms.epoch == 0U) request.reject("epoch", "must be at least 1");
    return request.result(terms);
}

// What is asked for.

std::optional<Unfit> check_incarnation(std::string_view text) {
    if (text.size() == 16 && parse_hex(text).value_or(0) != 0) return std::nullopt;
    return Unfit{"must be 16 hexadecimal digits, not all zero"};
}

std::optional<Unfit> check_role(std::string_view role) {
    if (role == "voter" || role == "learner") return std::nullopt;
    return Unfit{"must be \"learner\" or \"voter\""};
}

std::optional<Unfit> check_client_address(std::string_view address) {
    const std::string url = with_lower_case_scheme(address);
    for (const std::string_view scheme : {"http://", "https://"}) {
        if (url.starts_with(scheme)) return check_address(address.substr(scheme.size()));
    }
    return check_address(address);
}

Result<core::MemberWish, Problem> parse_newcomer(const Call& call) {
    static_assert(fields_of<statemachine::AddMember> == 5);
    statemachine::AddMember add;
    std::string client_address, role, incarnation;
    const BodyField table[] = {
        {"name", as::Text{add.name, check_member_name}, Presence::required},
        {"peer_address", as::Text{add.peer_address, check_address}, Presence::required},
        // Each member tells the others how clients reach it; here it is for the operator's record.
        {"client_address", as::Text{client_address, check_client_address}},
        {"role", as::Text{role, check_role}},
        {"incarnation", as::Text{incarnation, check_incarnation}},
    };
    if (const auto read = read_body(call.request.body, table); !read) return read.error();
    if (!role.empty()) add.wants_vote = role == "voter";
    add.incarnation = parse_hex(incarnation).value_or(0);
    if (const auto* levels = call.request.header("gavel-levels")) {
        const auto dash = levels->find('-');
        const bool is_range = dash != std::string::npos;
        const auto oldest = parse_number(levels->substr(0, dash));
        const auto newest = is_range ? parse_number(levels->substr(dash + 1)) : std::nullopt;
        if (!oldest || !newest || *oldest == 0 || *newest == 0 ||
            std::max(*oldest, *newest) > named_level_max)
            return Problem{ProblemCode::bad_header, "Gavel-Levels must be a range such as 1-2"};
        add.newest_level = *newest;
    }
    return core::MemberWish(std::move(add));
}

constexpr BodyRules single_field{.in_table_order = true,
                                 .if_unknown = "unknown field; the only valid field is"};

Result<core::MemberWish, Problem> parse_update(const Call& call,
                                               statemachine::MemberNumber member) {
    static_assert(fields_of<statemachine::SetAddress> == 2);
    std::string address;
    const BodyField table[] = {
        {"peer_address", as::Text{address, check_address}, Presence::required}};
    const auto fields = read_body(call.request.body, table, single_field);
    if (!fields) return fields.error();
    return core::MemberWish(statemachine::SetAddress{member, address});
}

FieldFault add_voter(const JsonField& element, core::ReplaceVoters& wish) {
    const auto id = parse_member_id(element.raw);
    if (!id) return Unfit{"must be an array of member IDs from 1 to 65535"};
    if (std::ranges::find(wish.voters, *id) != wish.voters.end())
        return Unfit{"contains member " + std::to_string(*id) + " more than once"};
    if (wish.voters.size() == voters_listed_max)
        return Unfit{"must not contain more than 32 members"};
    wish.voters.push_back(*id);
    return std::nullopt;
}

Result<core::MemberWish, Problem> parse_replacement(const Call& call) {
    core::ReplaceVoters wish;
    const auto add = [&wish](const JsonField& element) { return add_voter(element, wish); };
    const as::Array voters{
        .most = call.request.body.size(), .read_element = add, .may_be_empty = false};
    const BodyField table[] = {{"voters", voters, Presence::required}};
    const auto fields = read_body(call.request.body, table, single_field);
    if (!fields) return fields.error();
    return core::MemberWish(std::move(wish));
}

// What is answered.

void write_planned(JsonWriter& json, std::string_view name, const core::Voters& voters) {
    json.key(name).open('{').key("voters").open('[');
    for (const auto id : voters.ids) json.number(id);
    json.close(']').number("quorum", voters.quorum());
    json.number("faults_tolerated", voters.faults_tolerated()).number("live", voters.live);
    json.close('}');
}

void write_planned(JsonWriter& json, const core::PlannedMember& planned) {
    static_assert(fields_of<statemachine::Member> == 6);
    const statemachine::MemberNumber id = planned.member.id;
    json.open('{').number_or_null("member_id", id != 0 ? std::optional(id) : std::nullopt);
    json.text("name", planned.member.name);
    json.text("role", to_string(planned.member.role));
    json.flag("wants_vote", planned.member.wants_vote);
    json.flag("reachable", planned.reachable).flag("caught_up", planned.caught_up);
    json.number_or_null("lag", planned.lag);
    const auto& contact = planned.last_contact;
    json.text_or_null("last_contact",
                      contact ? std::optional(format_duration(*contact)) : std::nullopt);
    json.close('}');
}

std::string plan_json(const core::MemberPlan& plan, std::uint64_t newest) {
    JsonWriter json;
    json.open('{').text("verdict", to_string(plan.verdict)).number("based_on", newest);
    json.number("epoch", plan.epoch).number("from_slot", plan.from_slot);
    write_planned(json, "before", plan.before);
    write_planned(json, "after", plan.after);
    json.key("members").open('[');
    for (const auto& member : plan.members) write_planned(json, member);
    json.close(']').key("reasons").open('[');
    for (const auto& reason : plan.reasons) {
        json.open('{').text("code", reason.code).text("level", to_string(reason.level));
        json.text("detail", reason.detail);
        if (reason.member != 0) json.number("member_id", reason.member);
        json.close('}');
    }
    return json.close(']').close('}').take();
}

Problem unsafe(const core::MemberPlan& plan, std::uint64_t newest) {
    Problem problem{plan.has("not-caught-up") ? ProblemCode::not_caught_up
                                              : ProblemCode::unsafe_change};
    for (const auto& reason : plan.reasons) {
        if (reason.level != core::PlanReason::Level::unsafe) continue;
        problem.detail += (problem.detail.empty() ? "" : "; ") + reason.detail;
    }
    problem.members = ",\"plan\":" + plan_json(plan, newest);
    return problem;
}

// The way of a change.

// The newest epoch, if a wish other than an addition is fulfilled in it.
std::optional<MembersChanged> fulfilled_in(const core::Status& status, const core::MemberWish& wish,
                                           const Terms& terms) {
    if (status.lacks_state || std::holds_alternative<statemachine::AddMember>(wish))
        return std::nullopt;
    const core::MemberPlan plan = core::plan_members(status, wish, terms.epoch);
    if (!plan.has("nothing-to-do")) return std::nullopt;
    return MembersChanged{.epoch = plan.epoch, .first_slot = plan.from_slot};
}

// Looks when this member knows what was decided before the call. Nobody can confirm that while new
// voters cannot go on. Whoever repeats the change just then must hear again who is still needed.
void look_at_members_again(const CallPtr& call, const core::MemberWish& wish, const Terms& terms,
                           StatusThen then) {
    const core::ReadOptions now{
        .stale = false, .min_revision = 0, .timeout = call->services.options.request_timeout};
    const auto unconfirmed = [wish, terms, since = std::chrono::steady_clock::now()](
                                 const CallPtr& back, core::Failure failure) {
        look_at_status(back, [=](const CallPtr& again, const core::Status& status) {
            const auto changed = fulfilled_in(status, wish, terms);
            const bool is_stuck = changed && status.applied_slot.number < changed->first_slot &&
                                  status.settled + 1 < changed->first_slot;
            if (!is_stuck) return respond_to_failure(again, failure);
            // This member may have missed later changes, and only a removal cannot be undone.
            const bool is_final = std::holds_alternative<statemachine::RemoveMember>(wish);
            answer_once_settled(again, *changed, since,
                                is_final ? std::nullopt : std::optional(failure));
        });
    };
    query(
        call, now, [](const Machine&) { return true; },
        [then = std::move(then)](const CallPtr& back, bool, std::uint64_t) {
            look_at_status(back, then);
        },
        unconfirmed);
}

// What came between may be an earlier try of the same change.
void answer_overtaken(const CallPtr& call, const core::MemberWish& wish,
                      const core::Executed& executed) {
    look_at_status(call, [wish, executed](const CallPtr& back, const core::Status& status) {
        if (const auto* add = std::get_if<statemachine::AddMember>(&wish)) {
            const core::MemberPlan plan = core::plan_members(status, wish);
            if (plan.has("nothing-to-do"))
                return answer_added(back, std::get<MembersChanged>(plan.expected),
                                    add->incarnation != 0);
        }
        if (const auto changed = fulfilled_in(status, wish, {}))
            return answer_once_settled(back, *changed);
        respond(back, refusal(*back, executed));
    });
}

void show_plan(const CallPtr& call, const core::Status& status, const core::MemberPlan& plan) {
    if (status.lacks_state) return respond(call, lack_of_state());
    if (std::holds_alternative<statemachine::EpochMismatch>(plan.expected)) {
        return respond(call, to_problem(plan.expected));
    }
    call->respond(json_response(200, plan_json(plan, status.epochs.back().number)));
}

// What came between the plan of an addition and its command, if that alone had it refused. Another
// try gets another plan, unless a key keeps this outcome.
std::optional<std::string> what_overtook(const Call& call, const statemachine::AddMember& add,
                                         const Terms& terms, const core::Executed& executed) {
    using Reason = statemachine::MembersRefused::Reason;
    if (call.request.header("idempotency-key") != nullptr) return std::nullopt;
    const auto* refused = std::get_if<statemachine::MembersRefused>(&executed.outcome);
    const bool joins = add.incarnation != 0;
    // The plan stated the cluster's earlier level for a member that had joined already.
    if (refused != nullptr && refused->reason == Reason::old_program && !joins)
        return "the format level was raised";
    // The plan named the directory, and a new address makes no new epoch.
    if (refused != nullptr && refused->reason == Reason::registered_otherwise && !joins)
        return "a different address was recorded";
    if (std::holds_alternative<statemachine::EpochMismatch>(executed.outcome) && joins &&
        !terms.epoch)
        return "the membership changed";
    return std::nullopt;
}

std::optional<Problem> check_level(const core::Status& status, const core::MemberWish& wish) {
    // A rise has begun. The state would still take an older program, which would hold it up.
    const auto* add = std::get_if<statemachine::AddMember>(&wish);
    if (add != nullptr && add->incarnation != 0 && status.marked > status.format_level &&
        add->newest_level < status.marked) {
        return to_problem(
            statemachine::MembersRefused{statemachine::MembersRefused::Reason::old_program});
    }
    return std::nullopt;
}

// The plan may name the record of the member that is in the way. That record can be free when the
// command executes, and nobody has asked for it.
bool is_refused_by_another_address(const core::MemberWish& wish, const core::MemberPlan& plan) {
    const auto address_of = [](const auto& change) -> std::string_view {
        if constexpr (requires { change.peer_address; }) return change.peer_address;
        return {};
    };
    return std::holds_alternative<statemachine::MembersRefused>(plan.expected) &&
           !plan.command.changes.empty() &&
           std::visit(address_of, wish) != std::visit(address_of, plan.command.changes.front());
}

// An invalid author or reason is left out, and does not refuse the change.
statemachine::ChangeMembers signed_by(const Call& call, statemachine::ChangeMembers command) {
    const auto note = note_of(call);
    if (note) {
        command.author = note->author;
        command.reason = note->reason;
    }
    return command;
}

void carry_out(const CallPtr& call, const core::Status& status, const core::MemberWish& wish,
               const Terms& terms) {
    const core::MemberPlan plan = core::plan_members(status, wish, terms.epoch);
    const auto newest = status.epochs.back().number;
    // An epoch that was: the state machine says so, or knows the Idempotency-Key. One that is not
    // known here was not looked at, either.
    if (plan.command.based_on > newest) return respond(call, to_problem(plan.expected));
    const auto finish = [wish, terms, planned = plan.expected](const CallPtr& back,
                                                               const core::Executed& executed) {
        const auto* add = std::get_if<statemachine::AddMember>(&wish);
        const bool is_unforeseen = add != nullptr && executed.outcome != planned;
        if (const auto what =
                is_unforeseen ? what_overtook(*back, *add, terms, executed) : std::nullopt) {
            return respond(back, {ProblemCode::not_ready,
                                  *what + " while the request was in progress; nothing was done"});
        }
        if (!terms.epoch && std::holds_alternative<statemachine::EpochMismatch>(executed.outcome))
            return answer_overtaken(back, wish, executed);
        const auto* changed = std::get_if<MembersChanged>(&executed.outcome);
        if (changed == nullptr) return respond(back, refusal(*back, executed));
        if (add != nullptr) return answer_added(back, *changed, add->incarnation != 0);
        answer_once_settled(back, *changed);
    };
    if (plan.verdict == core::MemberPlan::Verdict::unsafe && !terms.force) {
        return respond_if_repeated(call, finish, [plan, newest](const CallPtr& back) {
            respond(back, unsafe(plan, newest));
        });
    }
    if (is_refused_by_another_address(wish, plan)) {
        return respond_if_repeated(call, finish, [refused = plan.expected](const CallPtr& back) {
            respond(back, to_problem(refused));
        });
    }
    execute(call, signed_by(*call, plan.command), finish);
}

// A newcomer that was told no role asks for no vote. One that its registration promises stays.
core::MemberWish with_registered_role(const Call& call, const core::Status& status,
                                      core::MemberWish wish) {
    auto* add = std::get_if<statemachine::AddMember>(&wish);
    if (add == nullptr || add->incarnation == 0 || status.epochs.empty() ||
        !call.request.prefers("registered-role"))
        return wish;
    const auto& members = status.epochs.back().members;
    if (std::ranges::find(members, add->name, &statemachine::Member::name) != members.end())
        add->wants_vote = false;
    return wish;
}

// Just after a start, a link that is broken looks like one that is about to come up.
void await_verdict(const CallPtr& call, const core::Status& status, const core::MemberWish& wish,
                   const Terms& terms, std::chrono::steady_clock::time_point until) {
    const core::MemberPlan plan = core::plan_members(status, wish, terms.epoch);
    const bool waits = plan.is_in_doubt && !terms.force && !status.is_stopping &&
                       std::chrono::steady_clock::now() < until;
    if (!waits && terms.dry_run) return show_plan(call, status, plan);
    if (!waits) return carry_out(call, status, wish, terms);
    const auto epoch = status.epochs.back().number;
    const auto judge = [=](const CallPtr& back, const core::Status& newer) {
        // The wish was about the members of its time. An earlier try may have fulfilled it.
        Terms now = terms;
        if (newer.epochs.back().number != epoch && !terms.dry_run &&
            !fulfilled_in(newer, wish, terms))
            now.epoch = epoch;
        await_verdict(back, newer, wish, now, until);
    };
    look_at_status_after(call, doubt_interval, judge);
}

void change(const CallPtr& call, const Result<core::MemberWish, Problem>& parsed) {
    if (!parsed) return respond(call, parsed.error());
    const auto terms = terms_of(*call);
    if (!terms) return respond(call, terms.error());
    const auto go_on = [asked = *parsed, terms = *terms](const CallPtr& back,
                                                         const core::Status& status) {
        const core::MemberWish wish = with_registered_role(*back, status, asked);
        if (const auto problem = check_level(status, wish)) return respond(back, *problem);
        const auto patience = std::min(doubt_lasts, back->services.options.request_timeout);
        await_verdict(back, status, wish, terms, std::chrono::steady_clock::now() + patience);
    };
    if (terms->dry_run) return look_at_status(call, go_on);
    look_at_members_again(call, *parsed, *terms, go_on);
}

void set_role(const CallPtr& call, Role role) {
    static_assert(fields_of<statemachine::SetRole> == 2);
    const auto id = member_of(call);
    if (id) change(call, core::MemberWish(statemachine::SetRole{*id, role}));
}

}  // namespace

void add_member(const CallPtr& call) {
    const auto wish = parse_newcomer(*call);
    // A plan shows the members, so the invitation is looked at before the command is.
    if (wish && call->auth.principal.rights->id() == statemachine::invited_id) {
        const auto& add = std::get<statemachine::AddMember>(*wish);
        const auto invitation =
            call->services.gateway.access()->token(call->auth.principal.caller.token);
        if (invitation != nullptr && !admits(*invitation, add.name, add.incarnation)) {
            return deny_request(call, problem_of(*call, {statemachine::Denied::Why::not_invited}));
        }
    }
    change(call, wish);
}

void replace_voters(const CallPtr& call) { change(call, parse_replacement(*call)); }

void promote_member(const CallPtr& call) { set_role(call, Role::voter); }

void demote_member(const CallPtr& call) { set_role(call, Role::learner); }

void update_member(const CallPtr& call) {
    const auto id = member_of(call);
    if (id) change(call, parse_update(*call, *id));
}

void remove_member(const CallPtr& call) {
    static_assert(fields_of<statemachine::RemoveMember> == 1);
    const auto id = member_of(call);
    if (id) change(call, core::MemberWish(statemachine::RemoveMember{*id}));
}

}  // namespace gavel::api
