#include "daemon/node/peer_admission.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "core/membership/admission.h"
#include "core/membership/roster.h"
#include "daemon/logging/log.h"
#include "daemon/node/clock.h"
#include "proto/levels.h"

namespace gavel::daemon {

// A later Hello of the same start may report more writes.
bool PeerStartRecorder::is_recorded(std::uint16_t member, const proto::Acquaintance& start) const {
    const auto found = starts_.find(member);
    return found != starts_.end() && writing_ != member &&
           found->second.incarnation == start.incarnation && found->second.boot == start.boot &&
           found->second.run == start.run;
}

void PeerStartRecorder::record(std::uint16_t member, const proto::Acquaintance& start, Time now,
                               std::function<void(Outcome)> then) {
    waiting_.push_back({now, std::move(then)});
    if (writing_) return;
    writing_ = member;
    writing_since_ = now;
    starts_[member] = start;
    write_(member, start);
}

void PeerStartRecorder::on_written(bool found_space) {
    if (writing_ && !found_space) forget(*writing_);
    writing_.reset();
    for (const Handshake& handshake : std::exchange(waiting_, {}))
        handshake.then(found_space ? Outcome::written : Outcome::no_space);
}

void PeerStartRecorder::tick(Time now) {
    while (!waiting_.empty() && now - waiting_.front().since >= wait_max) {
        const Handshake handshake = std::move(waiting_.front());
        waiting_.erase(waiting_.begin());
        handshake.then(Outcome::timed_out);
    }
}

PeerAdmission::PeerAdmission(const NodeOptions& options, LocalMember& member,
                             const core::Lifecycle& lifecycle, Disk& disk,
                             core::DiskPolicy& disk_policy, const Peers& peers,
                             MemberAddresses& addresses)
    : options_(options),
      member_(member),
      lifecycle_(lifecycle),
      disk_(disk),
      disk_policy_(disk_policy),
      peers_(peers),
      addresses_(addresses),
      others_(disk.log().acquaintances(), std::bind_front(&PeerAdmission::record, this)),
      starts_(std::bind_front(&PeerAdmission::write_start, this)) {}

bool PeerAdmission::is_dismissed(std::uint16_t peer) const {
    return member_.core() != nullptr && member_.core()->is_dismissed(peer);
}

bool PeerAdmission::is_alone() const {
    return std::ranges::all_of(member_.globals().epochs, [this](const statemachine::Epoch& epoch) {
        return epoch.members.size() == 1 && epoch.members.front().id == member_.id();
    });
}

const proto::Acquaintance* PeerAdmission::find_known(std::uint16_t peer,
                                                     std::uint64_t incarnation) const {
    const auto found = others_.known().find(peer);
    const bool matches = found != others_.known().end() && found->second.incarnation == incarnation;
    return matches ? &found->second : nullptr;
}

bool PeerAdmission::is_verified(const proto::Hello& hello) const {
    if (const auto pinned = core::recorded_incarnation(member_.globals(), hello.member))
        return pinned == hello.incarnation;
    return find_known(hello.member, hello.incarnation) != nullptr;
}

std::optional<proto::Refusal> PeerAdmission::admit(const proto::Hello& hello) {
    if (member_.was_removed_before_joining(hello.member))
        return proto::Refusal{"it was no longer a member when this member joined"};
    // Unknown IDs are heard because this member may be behind, which the only member cannot be. Its
    // peer port would otherwise let anyone who reaches it bypass access control.
    if (is_alone() && hello.member >= member_.globals().next_member &&
        !others_.known().contains(hello.member)) {
        return proto::Refusal{"it has not joined this single-member cluster"};
    }
    // A new cluster starts at the newest level, so all of its initial members must support that.
    if (!may_vote() && proto::newest_level_in(hello.version) < statemachine::newest_level) {
        return proto::Refusal{"its version lacks format level " +
                              std::to_string(statemachine::newest_level) +
                              ", at which a new cluster starts; upgrade its gaveld"};
    }
    // Until the new run is admitted, the earlier one stays the known one. It may still vote, and a
    // copy of its directory would lack those votes.
    if (unrecorded_start_in(hello)) return std::nullopt;
    if (auto refusal = core::admit(hello, member_.globals(), is_dismissed(hello.member), others_))
        return refusal;
    addresses_.on_admitted(hello, peers_);
    if (member_.core() != nullptr && hello.member < member_.globals().next_member)
        member_.core()->met({hello.member}, hello.incarnation);
    return std::nullopt;
}

std::optional<proto::Acquaintance> PeerAdmission::unrecorded_start_in(
    const proto::Hello& hello) const {
    const auto start =
        core::new_start_in(hello, member_.globals(), is_dismissed(hello.member), others_);
    return start && !starts_.is_recorded(hello.member, *start) ? start : std::nullopt;
}

bool PeerAdmission::defer(const proto::Hello& hello, HandshakeResultHandler then) {
    using Outcome = PeerStartRecorder::Outcome;
    const auto start = unrecorded_start_in(hello);
    if (!start) return false;
    if (member_.core() != nullptr) step_down_for({hello.member});
    starts_.record(
        hello.member, *start, Clock::now(), [this, then = std::move(then)](Outcome outcome) {
            // The peer's earlier run may have voted during the write, so the handshake is validated
            // again.
            if (outcome == Outcome::written) return then(std::nullopt);
            const char* cause =
                outcome == Outcome::timed_out ? " is waiting for its disk" : " has no disk space";
            then(proto::Refusal{"member " + std::to_string(member_.id()) + cause +
                                unrecorded_start_suffix});
        });
    return true;
}

// The waiting peer is alive, and could follow a leader that can record its start. A leader that is
// out of disk space, or has been writing the record for too long, therefore transfers leadership,
// provided that the other voters, including the waiting one, are a majority.
void PeerAdmission::step_down_for(paxos::MemberId peer) {
    using std::chrono::milliseconds;
    core::Core& running = *member_.core();
    // A record takes several syncs, and may wait behind as many.
    const auto too_long =
        std::max<Clock::duration>(PeerStartRecorder::wait_max,
                                  milliseconds(options_.protocol.election_timeout_ms)) +
        2 * milliseconds(running.replica().disk_grace_ms());
    if (!disk_policy_.cannot_write() && !starts_.is_writing_since(Clock::now() - too_long)) return;
    // Without such a majority, a successor would wait for this member's promise.
    if (running.others_can_go_on(core::VolumeState::short_of_room, peer)) running.leave_leading();
}

void PeerAdmission::write_start(std::uint16_t peer, const proto::Acquaintance& start) {
    disk_.write_note(
        [peer, start](persistence::LogStore& log) { return log.try_to_remember(peer, start); },
        [this, peer, start](bool found_space) {
            disk_policy_.on_peer_start_written(found_space, monotonic_now());
            starts_.on_written(found_space);
            if (starts_.is_recorded(peer, start)) revert_start(peer, start);
        });
}

// The start is on the disk, but was not admitted. If the known run has gone on, the start is that
// of a copy. Otherwise it stays for the peer's next attempt, or a slow disk would admit no peer.
// A member that exits before this second write rejects the earlier run from then on.
void PeerAdmission::revert_start(std::uint16_t peer, const proto::Acquaintance& start) {
    const proto::Acquaintance* known = find_known(peer, start.incarnation);
    if (known == nullptr) return;
    if (!lifecycle_.is_stopping() && !peers_.connected({peer}) && known->writes <= start.writes)
        return;
    record(peer, *known);
    flush_records();
}

// The record becomes durable with the next write to the log's tables, which each promise is.
void PeerAdmission::record(std::uint16_t peer, const proto::Acquaintance& known) {
    disk_.log().note(peer, known);
    starts_.forget(peer);
}

void PeerAdmission::flush_records() {
    disk_.write_note(&persistence::LogStore::try_to_keep_notes, [](bool) {});
}

// The peer has durably admitted this member before it responded.
void PeerAdmission::on_connected(const proto::Hello& hello) {
    const bool was_mutual = others_.is_mutual(hello.member);
    others_.on_mutual(hello);
    if (others_.is_mutual(hello.member) && !was_mutual) flush_records();
}

void PeerAdmission::on_writes(const proto::Hello& from, std::uint64_t writes) {
    others_.heard(from.member, from.runs.back().id, writes);
}

bool PeerAdmission::believes(const proto::Farewell& farewell) {
    // A joining member without a state cannot tell two clusters apart, and has nothing to lose.
    const bool has_nothing = member_.lacks_state() && member_.globals().founded_at == 0 &&
                             farewell.why == proto::Farewell::Why::removed;
    if (has_nothing || core::is_believed(farewell, member_.globals(), others_)) return true;
    if (disbelieved_.insert(farewell.hello.member).second) {
        log::write(log::untrusted_shutdown_notice,
                   {{"member", farewell.hello.member}, {"reason", farewell.reason}});
    }
    return false;
}

// The ID of a member that joined was never used before, so it cannot have forgotten a promise.
bool PeerAdmission::may_vote() const {
    return !member_.is_initial_member() ||
           core::founder_may_vote(member_.id(), member_.globals(), others_);
}

void PeerAdmission::introduce_peers() {
    for (const auto& [peer, known] : others_.known()) {
        // A peer that this member was only told of may not be alive.
        if (known.boot != 0) member_.core()->met({peer}, known.incarnation);
    }
}

void PeerAdmission::save_progress() {
    // A crash forgets what the peers have made durable within this time.
    constexpr std::chrono::seconds save_interval{5};
    if (lifecycle_.phase() == core::Lifecycle::Phase::installing || starts_.is_writing() ||
        Clock::now() - saved_at_ < save_interval) {
        return;
    }
    saved_at_ = Clock::now();
    bool has_records = false;
    others_.note_writes([&](std::uint16_t peer, const proto::Acquaintance& known) {
        record(peer, known);
        has_records = true;
    });
    if (has_records) disk_.keep_notes();
}

void PeerAdmission::save_now() {
    // A start that was written and not admitted may be that of a copy.
    for (const auto& [peer, start] : starts_.starts()) {
        if (const auto* known = find_known(peer, start.incarnation)) disk_.log().note(peer, *known);
    }
    others_.note_writes(
        [this](std::uint16_t peer, const auto& known) { disk_.log().note(peer, known); });
    disk_.log().try_to_keep_notes();
}

}  // namespace gavel::daemon
