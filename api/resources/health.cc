#include "api/resources/health.h"

#include <algorithm>
#include <deque>

#include "alarms/catalogue.h"
#include "alarms/queries.h"
#include "api/durations.h"
#include "api/resources/resources.h"
#include "base/address.h"
#include "doctor/health_check.h"
#include "statemachine/access/access_state.h"

namespace gavel::api {
namespace {

using doctor::Finding;
using doctor::KnownMember;
using doctor::MemberStatus;

bool will_vote(const core::Status& status, statemachine::MemberNumber id) {
    const auto& members = status.epochs.back().members;
    const auto member = std::ranges::find(members, id, &statemachine::Member::id);
    return member != members.end() && member->wants_vote;
}

// The other members' reports are older than this member's slot, so a member that keeps up has no
// lag.
std::uint64_t own_lag(const core::Status& status) {
    std::uint64_t furthest = status.applied;
    for (const core::MemberView& view : status.members)
        furthest = std::max<std::uint64_t>(furthest, view.applied.value_or(0));
    return furthest - status.applied;
}

KnownMember known_member_from(const core::MemberView& view, const core::Status& status) {
    const bool is_own = view.member.id == status.member_id;
    return {.id = view.member.id,
            .name = view.member.name,
            .voter = view.member.role == statemachine::Role::voter,
            .wants_vote = will_vote(status, view.member.id),
            .client_address = view.client_address,
            .lag = is_own ? own_lag(status) : view.lag,
            .last_contact = is_own ? std::chrono::milliseconds(0) : view.last_contact,
            .is_connected = view.is_connected};
}

MemberStatus member_status_from(const core::MemberView& view, const core::Condition& condition) {
    return {.id = view.member.id,
            .name = view.member.name,
            .leader = condition.leader_id,
            .version = view.version,
            .ready = condition.ready,
            .log_bytes = condition.log_bytes,
            .log_bytes_max = condition.log_bytes_max,
            .state_bytes = condition.state_bytes,
            .state_bytes_max = condition.state_bytes_max,
            .alarms = condition.alarms,
            .level = condition.format_level,
            .newest_level = view.newest_level,
            .marked_level = view.marked,
            .compared = condition.compared,
            .url = view.client_address};
}

MemberStatus own_member_status(const Call& call, const core::Status& status) {
    const auto* own = view_of_member(status, status.member_id);
    const core::MemberView view{.member = {.id = status.member_id, .name = status.name},
                                .client_address = own != nullptr ? own->client_address : "",
                                .version = status.version,
                                .newest_level = statemachine::newest_level,
                                .marked = status.marked};
    MemberStatus member_status =
        member_status_from(view, {status.ready, status.leader_id, status.format_level,
                                  status.compared, status.log_bytes, status.log_bytes_max,
                                  status.state_bytes, status.state_bytes_max, status.alarms});
    member_status.is_bootstrapping = status.is_bootstrapping;
    member_status.key_bytes = status.key_bytes;
    const auto access_state = call.services.gateway.access();
    member_status.access = {
        .is_on = access_state->is_on() && access_state != statemachine::closed_access_state(),
        .is_narrowed = access_state->is_narrowed()};
    return member_status;
}

// An unreachable member is reported once, and not again in the alarms of every other member.
void drop_unreachable_alarms(MemberStatus& member_status, const KnownMember& missing) {
    std::erase_if(member_status.alarms,
                  [&](const Alarm& alarm) { return reports_unreachable(alarm, missing.id); });
}

// The result points into `statuses`.
doctor::ClusterView build_cluster_view(const Call& call, const core::Status& status,
                                       std::deque<MemberStatus>& statuses) {
    doctor::ClusterView cluster{
        .reference = &statuses.emplace_back(own_member_status(call, status)),
        .has_pending = status.epochs.size() > 1,
        .knows_anonymous_clients = false};
    for (const core::MemberView& view : status.members) {
        const KnownMember& known = cluster.members.emplace_back(known_member_from(view, status));
        if (view.member.id == status.member_id) continue;
        if (view.condition && known.is_heard()) {
            statuses.push_back(member_status_from(view, *view.condition));
        } else if (known.voter) {
            cluster.is_partial = true;  // That member may be the leader.
        }
    }
    for (MemberStatus& member_status : statuses) {
        cluster.statuses.push_back(&member_status);
        for (const KnownMember& known : cluster.members) {
            if (!known.is_heard()) drop_unreachable_alarms(member_status, known);
        }
    }
    for (const MemberStatus& one : statuses) {
        for (const MemberStatus& other : statuses) {
            if (one.id < other.id && reports_unreachable(one.alarms, other.id) &&
                reports_unreachable(other.alarms, one.id))
                cluster.partitioned.emplace(one.id, other.id);
        }
    }
    std::ranges::sort(cluster.statuses, {}, &MemberStatus::id);
    return cluster;
}

std::vector<Finding> health_findings(const doctor::ClusterView& cluster) {
    doctor::HealthCheck check(cluster);
    if (check.check_bootstrap()) return check.take();
    check.check_quorum();
    for (const KnownMember& member : cluster.members) {
        if (member.is_heard() || !member.last_contact) continue;
        check.add({Finding::Level::problem, "member-unreachable", member.name,
                   cluster.reference->name + " cannot reach this member",
                   doctor::advice_on_unreachable(member)});
    }
    check.check_contact();
    check.check_members();
    check.check_pending_changes();
    return check.take();
}

void write_member_health(JsonWriter& json, const core::MemberView& view, const KnownMember& known,
                         statemachine::TimeMs now) {
    json.open('{').number("member_id", known.id).text("name", known.name);
    json.text("role", to_string(view.member.role)).flag("wants_vote", known.wants_vote);
    json.flag("heard", known.is_heard());
    if (!known.is_heard() && known.last_contact) {
        // The time is rounded because it comes from two clocks, whose difference jitters by a few
        // milliseconds.
        constexpr statemachine::TimeMs second = 1'000;
        json.text("last_heard", format_time((now - known.last_contact->count()) / second * second));
    }
    if (known.is_heard() && known.lag) json.number("lag", *known.lag);
    json.text("peer_address", view.member.peer_address);
    if (!view.client_address.empty()) json.text("client_address", view.client_address);
    if (!view.version.empty()) json.text("version", view.version);
    json.close('}');
}

}  // namespace

std::string health_json(const Call& call, const core::Status& status) {
    std::deque<MemberStatus> statuses;
    const doctor::ClusterView cluster = build_cluster_view(call, status, statuses);
    const doctor::Margin margin = margin_of(cluster);
    JsonWriter json;
    json.open('{').number("member_id", status.member_id).number("leader_id", status.leader_id);
    json.number("newest_epoch", status.epochs.empty() ? 0 : status.epochs.back().number);
    json.number("voters", margin.voters).number("alive", margin.alive);
    json.number("quorum", margin.quorum).key("members").open('[');
    for (std::size_t i = 0; i < status.members.size(); ++i)
        write_member_health(json, status.members[i], cluster.members[i],
                            call.services.gateway.time());
    json.close(']').key("findings").open('[');
    for (const Finding& finding : health_findings(cluster)) {
        json.open('{').text("level", doctor::to_string(finding.level)).text("code", finding.code);
        json.text("who", finding.who).text("what", finding.what).text("advice", finding.advice);
        if (finding.alarm) json.text("alarm", definition_of(*finding.alarm).name);
        json.close('}');
    }
    return json.close(']').close('}').take();
}

void get_health(const CallPtr& call) {
    with_status(call, [](const Call& back, const core::Status& status) {
        if (status.lacks_state) return problem_response(back, lack_of_state());
        return json_response(200, health_json(back, status));
    });
}

std::string first_unprotected_member(const core::Status& status, bool peers_need_tls) {
    if (peers_need_tls) return {};
    for (const core::MemberView& view : status.members) {
        const auto address = parse_address(view.member.peer_address);
        if (!address || !is_loopback(*address)) return view.member.name;
    }
    return {};
}

std::vector<Alarm> access_alarms(const statemachine::Ptr<statemachine::AccessState>& access_state,
                                 const core::Status& status, bool peers_need_tls) {
    std::vector<Alarm> alarms;
    if (!access_state->is_on() || access_state == statemachine::closed_access_state())
        return alarms;
    if (!access_state->is_narrowed())
        alarms.push_back(make_alarm(AlarmCode::anonymous_unrestricted));
    if (!first_unprotected_member(status, peers_need_tls).empty())
        alarms.push_back(make_alarm(AlarmCode::peer_port_unprotected));
    return alarms;
}

}  // namespace gavel::api
