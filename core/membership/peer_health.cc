#include "core/membership/peer_health.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/membership/roster.h"
#include "paxos/quorum.h"

namespace gavel::core {

using paxos::MemberId;
using paxos::Slot;
using paxos::Tick;
using statemachine::Revision;

namespace {

template <class Value>
std::optional<Value> entry_for(MemberId peer, const std::map<MemberId, Value>& entries) {
    const auto found = entries.find(peer);
    return found == entries.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

void PeerHealth::record_report(MemberId peer, proto::MemberReport report) {
    if (is_behind_the_log(report)) report.needs_snapshot = true;
    const Revision applied = context_.machine.revision();
    const std::uint64_t lag = applied - std::min(applied, report.revision());
    reports_[peer] = {std::move(report), context_.now, lag};
}

void PeerHealth::set_ready(MemberId peer, bool ready) {
    if (ready) {
        unready_.erase(peer);
    } else {
        unready_.insert(peer);
    }
}

void PeerHealth::expect(const std::vector<MemberId>& members) {
    constexpr std::uint64_t forget_after_ms = 60'000;
    const auto is_listed = [&](MemberId peer) { return std::ranges::binary_search(members, peer); };
    const auto is_forgotten = [&](MemberId peer, Tick at) {
        return context_.now - at > forget_after_ms && !is_listed(peer);
    };
    std::erase_if(reports_,
                  [&](const auto& one) { return is_forgotten(one.first, one.second.at); });
    std::erase_if(contact_, [&](const auto& one) { return is_forgotten(one.first, one.second); });
    std::erase_if(expected_since_, [&](const auto& one) { return !is_listed(one.first); });
    for (const MemberId member : members) expected_since_.try_emplace(member, context_.now);
}

const PeerHealth::Report* PeerHealth::report_of(MemberId peer) const {
    const auto found = reports_.find(peer);
    return found == reports_.end() ? nullptr : &found->second;
}

std::optional<Tick> PeerHealth::last_contact(MemberId peer) const {
    return entry_for(peer, contact_);
}

std::optional<Tick> PeerHealth::expected_since(MemberId peer) const {
    return entry_for(peer, expected_since_);
}

std::optional<std::uint64_t> PeerHealth::incarnation_of(MemberId peer) const {
    return entry_for(peer, incarnations_);
}

bool PeerHealth::is_in_touch(MemberId peer) const {
    constexpr std::uint64_t in_touch_ms = 1'000;
    const auto contact = last_contact(peer);
    return contact && context_.now - *contact <= in_touch_ms;
}

bool PeerHealth::needs_snapshot(MemberId peer) const {
    const Report* last = report_of(peer);
    if (last == nullptr) return false;
    // A fresh report was compared with the log as it was when the report arrived.
    return last->report.needs_snapshot ||
           (context_.now - last->at > overdue_ms && is_behind_the_log(last->report));
}

// The sender may not know this yet, or may run a program that does not report it.
bool PeerHealth::is_behind_the_log(const proto::MemberReport& report) const {
    return Slot{report.applied}.next() < log_oldest_;
}

bool PeerHealth::lacks_majority() const {
    if (context_.hears_leader() || context_.now - context_.started_at <= overdue_ms) return false;
    const auto& epoch = context_.governing();
    paxos::Votes heard;
    for (const MemberId voter : epoch.voters) {
        const auto contact = last_contact(voter);
        const bool is_heard = contact && context_.now - *contact <= overdue_ms;
        if (voter == context_.self() || is_heard) heard.add(voter);
    }
    return !heard.is_quorum(epoch);
}

bool PeerHealth::any_spares_room() const {
    return context_.health.spares_room || std::ranges::any_of(reports_, [&](const auto& one) {
               return one.second.report.spares_room && is_in_touch(one.first);
           });
}

bool PeerHealth::others_can_go_on(VolumeState worst, MemberId returning) const {
    const auto& epoch = context_.governing();
    paxos::Votes able;
    if (epoch.has_voter(returning)) able.add(returning);
    for (const MemberId voter : epoch.voters) {
        const Report* last = report_of(voter);
        if (voter == context_.self() || (last != nullptr && last->report.volume > worst)) continue;
        if (report_age(voter) <= 3 * report_every_ms) able.add(voter);
    }
    return able.is_quorum(epoch);
}

Slot PeerHealth::settled() const {
    std::vector<Slot> slots;
    for (const MemberId voter : context_.governing().voters) {
        slots.push_back(voter == context_.self() ? context_.durable_slot : durable_at(voter));
    }
    std::ranges::sort(slots, std::greater());
    return slots.at(slots.size() / 2);
}

// What was chosen before the new epoch governs rests on a quorum of the old one. A member of the
// old epoch may therefore leave only when a majority of the new one has stored all of it.
bool PeerHealth::is_dismissed(statemachine::MemberNumber member) const {
    if (!is_gone(context_.globals(), member)) return false;
    const auto* removed = find_removed(context_.globals(), member);
    return removed == nullptr || settled().number + 1 >= removed->first_slot;
}

Slot PeerHealth::cut_point(std::uint64_t keep, const std::map<MemberId, Slot>& fetched) const {
    // The log is kept for members that reported within this time, up to this multiple of `keep`.
    constexpr std::uint64_t wait_for_ms = 10'000;
    constexpr std::uint64_t wait_for_factor = 8;
    const Revision durable = context_.revisions.revision_at(context_.durable_slot);
    const auto behind = [&](std::uint64_t commands) {
        return context_.revisions.slot_at(durable - std::min(durable, commands));
    };
    const Slot bound = keep <= durable / wait_for_factor ? behind(wait_for_factor * keep) : Slot{};
    Slot cut = behind(keep);
    for (const MemberId member : context_.replica.membership().everyone()) {
        if (member == context_.self() || report_age(member) > wait_for_ms) continue;
        cut = std::min(cut, std::max(durable_at(member), bound));
    }
    // No number of entries bounds this, because a fetch that outlasted it would restart for ever.
    for (const auto& [member, slot] : fetched) {
        if (is_gone(context_.globals(), member.number)) continue;
        const Slot has = durable_at(member);
        if (has < slot || report_age(member) <= wait_for_ms) {
            cut = std::min(cut, std::max(has, slot));
        }
    }
    return cut;
}

Slot PeerHealth::durable_at(MemberId peer) const {
    const Report* last = report_of(peer);
    return {last == nullptr ? 0 : last->report.durable};
}

// A peer that has not reported yet is measured from the start of this member.
std::uint64_t PeerHealth::report_age(MemberId peer) const {
    const Report* last = report_of(peer);
    return context_.now - (last == nullptr ? context_.started_at : last->at);
}

}  // namespace gavel::core
