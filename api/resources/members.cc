#include <algorithm>

#include "api/durations.h"
#include "api/json/json.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "base/exhaustive.h"

namespace gavel::api {
namespace {

using statemachine::Epoch;
using statemachine::Member;
using statemachine::MemberNumber;
using statemachine::Role;

// The member as the first of these epochs has it that has it at all.
template <class At>
const Member* find_in_epochs(At epoch, At end, MemberNumber id) {
    for (; epoch != end; ++epoch) {
        const auto at = std::ranges::find(epoch->members, id, &Member::id);
        if (at != epoch->members.end()) return &*at;
    }
    return nullptr;
}

std::optional<std::string> unless_empty(const std::string& text) {
    return text.empty() ? std::nullopt : std::optional(text);
}

void write_member_view(JsonWriter& json, const core::MemberView& view, const core::Status& status) {
    static_assert(fields_of<Member> == 6);
    // What it is now, and what it will be.
    const auto& epochs = status.epochs;
    const auto* now = find_in_epochs(epochs.begin(), epochs.end(), view.member.id);
    const auto* later = find_in_epochs(epochs.rbegin(), epochs.rend(), view.member.id);
    json.open('{').number("member_id", view.member.id).text("name", view.member.name);
    json.text("role", to_string((now != nullptr ? *now : view.member).role));
    json.flag("wants_vote", (later != nullptr ? *later : view.member).wants_vote);
    json.text("peer_address", view.member.peer_address);
    json.text("recorded_address", (later != nullptr ? *later : view.member).peer_address);
    json.text_or_null("client_address", unless_empty(view.client_address));
    json.number_or_null("applied", view.applied);
    json.number_or_null("lag", view.applied ? std::optional(view.lag.value_or(0)) : std::nullopt);
    json.text_or_null("last_contact",
                      unless_empty(view.last_contact ? format_duration(*view.last_contact) : ""));
    json.text_or_null("version", unless_empty(view.version));
    json.number_or_null("newest_level",
                        view.newest_level != 0 ? std::optional(view.newest_level) : std::nullopt);
    if (view.condition) json.flag("ready", view.condition->ready);
    if (!view.unheard_by.empty()) {
        json.key("unheard_by").open('[');
        for (const auto id : view.unheard_by) json.number(id);
        json.close(']');
    }
    json.number("compared", view.compared).flag("connected", view.is_connected).close('}');
}

void write_ids(JsonWriter& json, std::string_view name, const Epoch& epoch, Role role) {
    json.key(name).open('[');
    for (const auto& member : epoch.members) {
        if (member.role == role) json.number(member.id);
    }
    json.close(']');
}

void write_pending(JsonWriter& json, const std::vector<Epoch>& epochs) {
    static_assert(fields_of<Epoch> == 3);
    json.key("pending").open('[');
    for (std::size_t i = 1; i < epochs.size(); ++i) {
        json.open('{').number("epoch", epochs[i].number).number("from_slot", epochs[i].first_slot);
        write_ids(json, "voters", epochs[i], Role::voter);
        write_ids(json, "learners", epochs[i], Role::learner);
        json.close('}');
    }
    json.close(']');
}

Response members(const core::Status& status) {
    JsonWriter json;
    json.open('{').number("epoch", status.epoch).number("alpha", status.alpha);
    json.number("member_id", status.member_id);
    json.number("leader_id", status.leader_id).key("members").open('[');
    for (const auto& member : status.members) write_member_view(json, member, status);
    json.close(']');
    write_pending(json, status.epochs);
    json.key("removed").open('[');
    for (const auto& each : status.removed)
        json.open('{').number("member_id", each.id).text("name", each.name).close('}');
    json.close(']');
    return json_response(200, json.close('}').take());
}

}  // namespace

std::string_view to_string(Role role) { return role == Role::voter ? "voter" : "learner"; }

std::optional<MemberNumber> member_of(const CallPtr& call) {
    const auto id = parse_member_id(call->name);
    if (!id)
        respond(call,
                {ProblemCode::member_not_found, "a member ID must be an integer from 1 to 65535"});
    return id;
}

Problem lack_of_state() {
    return {ProblemCode::not_ready,
            "this member has joined the cluster but has not received the state yet"};
}

void list_members(const CallPtr& call) {
    with_status(call, [](const Call& back, const core::Status& status) {
        return status.lacks_state ? problem_response(back, lack_of_state()) : members(status);
    });
}

void get_member(const CallPtr& call) {
    const auto id = member_of(call);
    if (!id) return;
    with_status(call, [id = *id](const Call& back, const core::Status& status) {
        if (status.lacks_state) return problem_response(back, lack_of_state());
        const auto* view = view_of_member(status, id);
        if (view == nullptr) {
            return problem_response(
                back, {ProblemCode::member_not_found, "there is no member " + std::to_string(id)});
        }
        JsonWriter json;
        write_member_view(json, *view, status);
        return json_response(200, json.take());
    });
}

}  // namespace gavel::api
