#include <algorithm>
#include <string>

#include "api/json/json.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "core/membership/member_plan.h"

namespace gavel::api {
namespace {

using statemachine::MemberNumber;
using statemachine::Role;

as::Custom member_id_into(MemberNumber& target) {
    return [&target](const JsonField& field) -> FieldFault {
        target = parse_member_id(field.raw).value_or(0);
        if (target == 0) return Unfit{"must be a member ID from 1 to 65535"};
        return std::nullopt;
    };
}

Result<core::HandOverWish, Problem> parse_wish(const Call& call) {
    core::HandOverWish wish;
    const BodyField table[] = {
        {"member_id", member_id_into(wish.to)},
        {"instead_of", member_id_into(wish.instead_of)},
    };
    const auto fields = read_body(call.request.body, table, {.may_be_empty = true});
    if (!fields) return fields.error();
    if (wish.to != 0 && wish.instead_of != 0) {
        return bad_field("instead_of", "cannot be combined with member_id");
    }
    RequestReader request(call);
    wish.force = request.permission("force");
    return request.result(wish);
}

// Voters of the set that governs now.
bool is_voter(const core::Status& status, MemberNumber id) {
    const auto& members = status.epochs.front().members;
    const auto member = std::ranges::find(members, id, &statemachine::Member::id);
    return member != members.end() && member->role == Role::voter;
}

std::optional<Problem> check_named(const core::Status& status, MemberNumber id, bool force) {
    const auto* view = view_of_member(status, id);
    if (view == nullptr) {
        return Problem{ProblemCode::member_not_found, "there is no member " + std::to_string(id)};
    }
    if (!is_voter(status, id)) {
        return Problem{ProblemCode::cannot_lead, "member " + std::to_string(id) + " (" +
                                                     view->member.name + ") is not a voter"};
    }
    if (id == status.leader_id || force) return std::nullopt;
    auto unfit = core::why_not_live(status, view->member);
    if (unfit) return Problem{ProblemCode::not_caught_up, *std::move(unfit)};
    return std::nullopt;
}

// Anyone but `instead_of`, or else but who leads now. It may lead already.
std::optional<Problem> check_anyone(const core::Status& status, MemberNumber instead_of) {
    const MemberNumber from = instead_of != 0 ? instead_of : status.leader_id;
    const bool another = std::ranges::any_of(
        status.epochs.front().members,
        [&](const auto& member) { return member.role == Role::voter && member.id != from; });
    if (another) return std::nullopt;
    return Problem{ProblemCode::cannot_lead, "the cluster has no other voter"};
}

void answer(const CallPtr& call, MemberNumber wanted, const core::HandOverResult& result) {
    if (const auto* led = std::get_if<core::Led>(&result)) {
        JsonWriter json;
        json.open('{').number("leader_id", led->leader_id).number("ballot", led->ballot);
        return call->respond(json_response(200, json.close('}').take()));
    }
    auto problem = to_problem(std::get<core::Failure>(result), false);
    if (problem.code == ProblemCode::timed_out) {
        problem.detail = wanted != 0
                             ? "member " + std::to_string(wanted) + " has not become the leader yet"
                             : "no other member has become the leader yet";
        const auto leader = call->services.gateway.leader();
        if (leader != 0) problem.detail += "; the leader is member " + std::to_string(leader) + "";
    }
    respond(call, problem);
}

}  // namespace

void hand_leadership_over(const CallPtr& call) {
    const auto parsed = parse_wish(*call);
    if (!parsed) return respond(call, parsed.error());
    look_at_status(call, [wish = *parsed](const CallPtr& back, const core::Status& status) {
        const auto problem = wish.to != 0 ? check_named(status, wish.to, wish.force)
                                          : check_anyone(status, wish.instead_of);
        if (problem) return respond(back, *problem);
        const auto done = [back, wish](core::HandOverResult result) {
            back->services.mailbox.post([back, wish, result] { answer(back, wish.to, result); });
        };
        back->services.gateway.hand_over(wish, back->services.options.request_timeout, done);
    });
}

}  // namespace gavel::api
