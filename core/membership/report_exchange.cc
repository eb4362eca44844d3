#include "core/membership/report_exchange.h"

#include <algorithm>
#include <utility>

#include "core/membership/roster.h"
#include "proto/levels.h"

namespace gavel::core {

using paxos::MemberId;

void ReportExchange::send_if_due() {
    if (context_.now - sent_at_ < PeerHealth::report_every_ms) return;
    sent_at_ = context_.now;
    const auto everyone = context_.replica.membership().everyone();
    peers_.expect(everyone);

    const proto::MemberReport report = own_report();
    for (const MemberId member : everyone) {
        if (member == context_.self()) continue;
        send_standing(member);
        turn_.send(member, report);
    }
    if (context_.has_left()) return;
    // A member that has just been removed waits for these reports before it exits.
    for (const auto& [member, last] : peers_.reports()) {
        const bool is_recent = context_.now - last.at <= 2 * PeerHealth::report_every_ms;
        if (is_recent && is_gone(context_.globals(), member.number)) turn_.send(member, report);
    }
}

void ReportExchange::send_standing(MemberId to) {
    turn_.send(to,
               proto::Standing{.clock = std::max<statemachine::TimeMs>(context_.wall, 0),
                               .marked = upgrade_.marked_by(context_.self()),
                               .state = {context_.machine.slot().number, context_.machine.hash()},
                               .marked_too = upgrade_.marked_too(context_.globals())});
}

proto::MemberReport ReportExchange::own_report() const {
    const LocalHealth& health = context_.health;
    return {.applied = context_.machine.slot().number,
            .client_address = context_.config.client_address,
            .version = proto::with_levels(context_.config.version, context_.config.newest_level),
            .hashes = comparison_.hashes().latest(),
            .durable = context_.durable_slot.number,
            .lacks_room = health.held_back_since.has_value() || health.overloaded ||
                          health.volume != VolumeState::roomy,
            .spares_room = health.spares_room,
            .volume = health.volume,
            .needs_snapshot = snapshots_.is_needed(),
            .batched = context_.globals().batched};
}

void ReportExchange::receive(MemberId from, proto::MemberReport report) {
    const statemachine::FormatLevel supported = proto::newest_level_in(report.version);
    if (supported < upgrade_.newest_of(from)) comparison_.on_rollback(from);
    upgrade_.on_report(from, supported);
    comparison_.on_report(from, report.hashes);
    const auto* previous = peers_.report_of(from);
    const bool is_frequent =
        previous != nullptr && context_.now - previous->at < PeerHealth::report_every_ms / 2;
    peers_.record_report(from, std::move(report));
    // A removed member waits to learn that it is no longer needed, but gets no regular reports. The
    // replies are limited, because two removed members would otherwise reply to each other for
    // ever.
    const auto everyone = context_.replica.membership().everyone();
    if (!is_frequent && !std::ranges::binary_search(everyone, from)) turn_.send(from, own_report());
}

void ReportExchange::receive(MemberId from, const proto::Standing& standing) {
    if (!clock_.has_report_from(from)) {
        // The peer may have missed what this member sent before the peer had a core.
        make_due();
        // This member may become the leader before its next tick.
        clock_.record(from, standing.clock);
        clock_.tick(context_.now, context_.wall, context_.governing().voters,
                    context_.globals().time);
    }
    clock_.record(from, standing.clock);
    upgrade_.on_marked(from, standing.marked);
    for (const statemachine::MemberNumber other : standing.marked_too) {
        if (other != context_.self().number) upgrade_.on_marked({other}, standing.marked);
    }
    comparison_.on_current_hash(from, standing.state);
}

}  // namespace gavel::core
