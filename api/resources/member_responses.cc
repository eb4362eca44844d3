// These functions follow the members in the status, and respond to a membership change that has
// been committed.
#include <algorithm>
#include <chrono>

#include "api/resources/resources.h"
#include "base/exhaustive.h"
#include "base/hex.h"
#include "core/membership/member_plan.h"

namespace gavel::api {
namespace {

using statemachine::Member;
using statemachine::MemberNumber;
using statemachine::MembersChanged;

constexpr std::chrono::milliseconds settle_poll_interval{10};

void write_members(JsonWriter& json, const core::Status& status) {
    static_assert(fields_of<Member> == 6);
    json.key("members").open('[');
    for (const Member& member : status.epochs.back().members) {
        json.open('{').number("member_id", member.id).text("name", member.name);
        json.text("peer_address", core::address_now(status, member))
            .text("role", to_string(member.role));
        json.flag("wants_vote", member.wants_vote);
        if (member.peer_address != core::address_now(status, member)) {
            json.text("recorded_address", member.peer_address);
        }
        json.close('}');
    }
    json.close(']');
}

// The response contains everything that the new member needs in order to join.
Response member_added_response(const Call& call, const core::Status& status,
                               const MembersChanged& changed, bool joins) {
    const auto& members = status.epochs.back().members;
    static_assert(fields_of<MembersChanged> == 3);
    const MemberNumber id = changed.added.at(0);
    const auto member = std::ranges::find(members, id, &Member::id);
    if (member == members.end()) {
        return problem_response(call, {ProblemCode::member_not_found,
                                       "member " + std::to_string(id) + " has since been removed"});
    }
    JsonWriter json;
    json.open('{').number("member_id", id).text("name", member->name);
    json.text("role", to_string(member->role)).flag("wants_vote", member->wants_vote);
    json.number("epoch", changed.epoch).number("from_slot", changed.first_slot);
    json.text("cluster_id", status.cluster_id).number("alpha", status.alpha);
    json.number("format_level", status.format_level);
    if (call.auth.is_enforced) json.flag("access_control", true);
    json.text("initial_cluster", status.initial_cluster);
    // Only a joining member receives the incarnations, which its handshakes would give it anyway.
    if (joins) {
        json.key("directories").open('[');
        for (const Member& other : members) {
            if (other.id == id || other.incarnation == 0) continue;
            json.open('{').number("member_id", other.id);
            json.text("incarnation", hex(other.incarnation)).close('}');
        }
        json.close(']');
    }
    write_members(json, status);
    auto response = json_response(202, json.close('}').take());
    response.add("Location", "/v1/members/" + std::to_string(id));
    return response;
}

bool is_settled(const core::Status& status, statemachine::Revision first_slot) {
    return status.settled + 1 >= first_slot;
}

void write_awaited_members(JsonWriter& json, const core::Status& status,
                           const MembersChanged& changed) {
    json.key("still_needed").open('[');
    for (const auto& removed : status.removed) {
        if (is_settled(status, removed.first_slot)) continue;
        json.open('{').number("member_id", removed.id).text("name", removed.name).close('}');
    }
    json.close(']').key("behind").open('[');
    for (const Member& member : status.epochs.back().members) {
        const bool is_caught_up =
            std::ranges::any_of(status.members, [&](const core::MemberView& view) {
                return view.member.id == member.id && view.durable + 1 >= changed.first_slot;
            });
        if (is_caught_up || member.role != statemachine::Role::voter) continue;
        json.open('{').number("member_id", member.id).text("name", member.name).close('}');
    }
    json.close(']');
}

Response members_changed_response(const core::Status& status, const MembersChanged& changed) {
    const bool governs = is_settled(status, changed.first_slot);
    JsonWriter json;
    json.open('{').number("epoch", changed.epoch).number("from_slot", changed.first_slot);
    json.flag("governs", governs);
    write_members(json, status);
    if (!governs) write_awaited_members(json, status, changed);
    return json_response(governs ? 200 : 202, json.close('}').take());
}

struct SettlingPoll {
    MembersChanged changed{};
    std::chrono::steady_clock::time_point since{};
    std::optional<core::Failure> instead{};

    void operator()(const CallPtr& call, const core::Status& status) const {
        const bool settled = is_settled(status, changed.first_slot);
        if (settled && instead) return respond_to_failure(call, *instead);
        const bool is_late =
            std::chrono::steady_clock::now() - since >= call->services.options.request_timeout;
        if (settled || is_late || status.is_stopping)
            return call->respond(members_changed_response(status, changed));
        look_at_status_after(call, settle_poll_interval, *this);
    }
};

}  // namespace

const core::MemberView* view_of_member(const core::Status& status, MemberNumber id) {
    const auto view = std::ranges::find(
        status.members, id, [](const core::MemberView& each) { return each.member.id; });
    return view != status.members.end() ? &*view : nullptr;
}

void look_at_status_after(const CallPtr& call, std::chrono::milliseconds delay, StatusThen then) {
    call->watching =
        call->services.mailbox.after(delay, [weak = std::weak_ptr(call), then = std::move(then)] {
            if (const auto again = weak.lock()) look_at_status(again, then);
        });
}

void answer_added(const CallPtr& call, const MembersChanged& changed, bool joins) {
    with_status(call, [changed, joins](const Call& back, const core::Status& status) {
        return member_added_response(back, status, changed, joins);
    });
}

// Until a majority of the new members has them, earlier commands are stored only on a quorum of the
// old members.
void answer_once_settled(const CallPtr& call, const MembersChanged& changed,
                         std::chrono::steady_clock::time_point since,
                         std::optional<core::Failure> instead) {
    look_at_status(call, SettlingPoll{changed, since, instead});
}

}  // namespace gavel::api
