// Core: what it does while its replica leads.

#include <algorithm>

#include "base/invariant.h"
#include "core/core.h"
#include "proto/codec.h"
#include "statemachine/access/access_state.h"

namespace gavel::core {
namespace {

// Recognises the leader's own empty command from Core::shed_key_history(), which is always marked.
bool sheds_history(const Bytes& entry) {
    static const std::string empty =
        proto::encode(statemachine::Entry{.command = statemachine::PinMembers{}});
    return entry.view() == empty;
}

}  // namespace

void Core::on_role(const paxos::RoleReport& role) {
    turn_.roles.push_back(role);
    if (role.role != paxos::Role::leader) {
        leader_start_.reset();
        starts_anew_ = false;
        stop_leasing();
        // What waits here for the window was sent by origins that will send it again, elsewhere.
        queue_.clear();
        queue_bytes_ = 0;
        taken_.clear();
    } else if (!leader_start_) {
        led_since_ = now_;
        // The first own command of a leader (docs/paxos.md): expiries of its predecessors have no
        // effect after it. It takes no number of the request window: what clients still wait for
        // must not fall out of that behind it. The ballot names it well enough.
        leader_start_ = {.number = role.ballot.number()};
        invariant(replica_.can_propose(), "a new leader stands at a free slot");
        propose_start();
    }
    // Commands that were handed to an earlier leader go to the new one.
    if (role.leader) {
        for (auto& [number, pending] : pending_) dispatch(pending);
        for (auto& [number, keep_alive] : keep_alives_) keep_alive.last_sent = {};
        ask_reads_again();
    }
}

void Core::propose_start() {
    starts_anew_ = false;
    const statemachine::Entry entry{.request = *leader_start_,
                                    .stamp = stamp(),
                                    .command = statemachine::LeaderStart{config_.self.number},
                                    .reading = reading()};
    const auto bytes = proto::encode_at(machine_.globals().level, entry);
    invariant(bytes.has_value(), "a leader's start needs no newer level");
    step(paxos::Propose{{Bytes(*bytes)}});
}

// Its LeaderStart is executed: everything that earlier leaders proposed is, too. From here on
// sessions have a full time to live.
void Core::start_leading() {
    if (replica_.role() != paxos::Role::leader) return;
    leader_started_ = true;
    time_at_start_ = machine_.globals().time;
    start_executed_at_ = now_;
    leases_.start(machine_, now_);
    propose_rise();
}

// It leads no more, or another leader's start came to light behind its own: that one may have kept
// sessions alive meanwhile. Nothing lapses, and no keep-alive counts, before a start of its own is
// the latest again.
void Core::stop_leasing() {
    leader_started_ = false;
    leases_.clear();
    for (const auto& [read, confirming] : confirming_) step(paxos::ReadGivenUp{read});
    confirming_.clear();
    for (const auto& [read, asked] : std::exchange(leases_asked_, {})) {
        step(paxos::ReadGivenUp{read});
        answer_leases(asked, false);
    }
    confirmed_at_.clear();
}

void Core::on(paxos::MemberId from, proto::Forward forward) {
    if (replica_.role() != paxos::Role::leader) return;
    // What is chosen must be executed by every member: nothing is proposed that cannot be read.
    // Each forwards what it numbered itself, or a window of requests would be kept for anybody.
    const auto entry = proto::decode_entry(forward.entry.view(), machine_.globals().level);
    if (!entry || entry->request.member != from.number || entry->spares_room || entry->reading) {
        return;
    }
    // A full queue says nothing: the origin sends again, or gives up at its deadline.
    enqueue(entry->request, std::move(forward.entry));
}

bool Core::enqueue(statemachine::RequestId request, Bytes entry) {
    // Origins send again each second until they have executed the command, but a leader loses
    // nothing while it leads. Where commands wait for a disk or a line, copies would jam it.
    if (taken_.contains(request) || machine_.has_executed(request)) return true;
    const bool full = queue_.size() >= config_.limits.queued_commands ||
                      queue_bytes_ + entry.size() > config_.limits.queued_bytes;
    if (full || replica_.role() != paxos::Role::leader) return false;
    taken_.insert(request);
    queue_bytes_ += entry.size();
    queue_.push_back(std::move(entry));
    return true;
}

// An own command that no client waits for, and that is not proposed again when it is lost: the next
// leader has timers of its own. It has a reserve in the queue that clients cannot fill.
// What the leader has to say itself is not shut out by clients who fill the queue, but bounded.
std::size_t Core::room_for_own() const {
    const std::size_t most = config_.limits.queued_commands + config_.limits.pace.commands;
    return most - std::min(most, queue_.size());
}

void Core::propose_own(statemachine::Command command) {
    propose_own(std::move(command), machine_.globals().level);
}

void Core::propose_own(statemachine::Command command, statemachine::FormatLevel level) {
    auto entry = proto::encode_at(level, {.command = std::move(command)});
    invariant(entry && proto::decode_entry(*entry), "a leader's own command can be read");
    queue_bytes_ += entry->size();
    queue_.emplace_back(*std::move(entry));
}

// Each command that is marked with `spares_room` removes some key history.
void Core::shed_key_history(std::uint64_t bytes) {
    if (!leader_started_) {
        if (!spares_room_ || !pending_.empty() || !hears_leader()) return;
        send_off(0, {.command = statemachine::PinMembers{}, .timeout = std::chrono::seconds(1)});
        return;
    }
    // The caller's figure is out of date until the previous commands have been executed or lost.
    const statemachine::Revision last_filled =
        replica_.chosen_prefix().number + replica_.open_slots() + queue_.size();
    if (machine_.applied() < std::min(shedding_until_, last_filled)) return;
    constexpr std::size_t per_command = statemachine::versions_shed_per_command;
    const std::size_t versions = machine_.count_oldest_versions(bytes);
    const std::size_t commands =
        std::min((versions + per_command - 1) / per_command, room_for_own());
    for (std::size_t i = 0; i < commands; ++i) propose_own(statemachine::PinMembers{});
    shedding_until_ = last_filled + commands;
}

void Core::hold_back(bool held) {
    if (!held) {
        held_back_since_.reset();
    } else if (!held_back_since_) {
        held_back_since_ = now_;
    } else if (now_ - *held_back_since_ > held_back_ms_max) {
        leave_leading();
    }
}

void Core::on_overload(bool overloaded) {
    overloaded_ = overloaded;
    if (overloaded) leave_leading();
}

void Core::on_volume(VolumeState state) {
    if (std::exchange(volume_, state) != state) report_soon();
    // A successor would wait for this member's promise.
    if (state == VolumeState::unwritable && !others_can_go_on(VolumeState::short_of_room)) return;
    if (state != VolumeState::roomy) leave_leading();
}

// Logs fill alike, and disks are slow alike: where nobody has room another leader would be no
// better off, and one that is far behind would learn first, while nobody leads.
void Core::leave_leading() {
    if (replica_.role() != paxos::Role::leader ||
        now_ - std::max(left_leading_at_, led_since_) <= held_back_ms_max) {
        return;
    }
    left_leading_at_ = now_;
    // But one that is short of room can still lead deletes and releases.
    const auto fitness =
        volume_ == VolumeState::unwritable ? Fitness::near : Fitness::near_with_room;
    if (const auto best = successor(fitness)) step(paxos::Transfer{*best});
}

bool Core::may_open_more() {
    for (; open_sizes_.size() > replica_.open_slots(); open_sizes_.pop_front()) {
        open_bytes_ -= open_sizes_.front();
    }
    return replica_.can_propose() && open_bytes_ < open_bytes_max_;
}

void Core::pump() {
    if (starts_anew_ && replica_.can_propose()) propose_start();
    if (held_back_since_) return;
    const bool spares_room = !queue_.empty() && room_is_spared();
    while (!queue_.empty() && may_open_more() && !lacks_latest_date()) {
        clocks_.follow(machine_.globals().time);
        const Bytes entry = std::move(queue_.front());
        queue_.pop_front();
        queue_bytes_ -= entry.size();
        open_bytes_ += open_sizes_.emplace_back(entry.size());
        ++proposals_;
        step(paxos::Propose{{Bytes(proto::with_stamp(
            entry.view(), stamp(), spares_room || sheds_history(entry), reading()))}});
    }
}

// Nobody is asked to hold more than it can: a state that one member has no room for would be the
// end of that member.
bool Core::room_is_spared() const {
    return spares_room_ || std::ranges::any_of(reports_, [&](const auto& one) {
               return one.second.report.spares_room && in_touch(one.first);
           });
}

void Core::run_leader_timers() {
    // The state takes a smaller ballot for a deposed leader's, and ages nothing by its readings.
    // But the leader of a new set of voters need not have heard of the last ballot of the old.
    if (leader_started_ && machine_.globals().reading.ballot > leader_start_->number) {
        step(paxos::Outbid{paxos::Ballot::from_number(machine_.globals().reading.ballot)});
    }
    if (!leader_started_) return;
    tend_members();
    propose_rise();
    advance_age_clock();
    leases_.on_tick(now_);
    constexpr std::uint64_t stall_ms = 1'000;
    if (now_ - std::exchange(timers_run_at_, now_) > stall_ms) awake_since_ = now_;
    leases_.end_those_of([this](statemachine::MemberNumber member) {
        constexpr std::uint64_t dead_after_ms = 5'000;  // As in Consul.
        const auto contact = contact_.find({member});
        const paxos::Tick heard = contact != contact_.end() ? contact->second : paxos::Tick{};
        return member != config_.self.number &&
               now_ - std::max({heard, start_executed_at_, awake_since_}) > dead_after_ms;
    });
    // A timer gives its command out once: only what finds room is taken now.
    LeaseBook::Pace pace = config_.limits.pace;
    pace.commands = std::min(pace.commands, room_for_own());
    for (auto& command : leases_.due(now_, pace, machine_.globals().leader_start)) {
        propose_own(std::move(command));
    }
}

// Only commands move the age clock, so an idle cluster needs an empty one when a token or a large
// table of idempotency keys is due to expire. It also gets one at intervals before that, because a
// change of leaders loses the time since the last command.
void Core::advance_age_clock() {
    constexpr statemachine::DurationMs token_interval_ms = 60'000;
    constexpr statemachine::DurationMs key_interval_ms = 5'000;
    constexpr std::uint64_t again_ms = 100;
    const auto& globals = machine_.globals();
    if (globals.level < statemachine::access_level) return;  // The command does not exist yet.
    if (room_for_own() == 0 || (aged_at_ && now_ - *aged_at_ < again_ms)) return;
    const auto now = reading();
    const bool is_counting = now->ballot == globals.reading.ballot && globals.reading.at != 0;
    const auto is_due = [&](std::optional<statemachine::TimeMs> expiry,
                            statemachine::DurationMs interval) {
        return expiry && (!is_counting || now->at - globals.reading.at >=
                                              std::min(*expiry - globals.elapsed, interval));
    };
    if (!is_due(machine_.access()->next_expiry, token_interval_ms) &&
        !is_due(machine_.next_key_expiry(), key_interval_ms)) {
        return;
    }
    aged_at_ = now_;
    propose_own(statemachine::NoteTokenUses{});
}

// Gives its TTL. None: the session has ended, or is about to.
std::optional<statemachine::DurationMs> Core::renew(statemachine::SessionId id) {
    const auto session = machine_.session(id);
    const bool is_kept = session != nullptr && session->dismissed == 0 &&
                         leases_.renew(id, static_cast<std::uint64_t>(session->ttl), now_);
    return is_kept ? std::optional(session->ttl) : std::nullopt;
}

// A keep-alive succeeds only once a majority confirmed, after it arrived, that this member still
// leads: otherwise a new leader may have let the session lapse already.
void Core::on(paxos::MemberId from, const proto::KeepAlive& keep_alive) {
    const Confirming confirming{from, keep_alive.number, keep_alive.session, keep_alive.caller};
    // Its answer may wait for commands that a slow disk holds up. A later end is always safe.
    if (leader_started_ && !machine_.denial_of_keep_alive(confirming.caller, confirming.session)) {
        renew(confirming.session);
    }
    if (!leader_started_ || confirming_.size() >= config_.limits.keep_alives) {
        answer_keep_alive(confirming, {.verdict = proto::KeepAliveAnswer::Verdict::not_leader});
        return;
    }
    const std::uint64_t id = next_read_id();
    confirming_.emplace(id, confirming);
    step(paxos::ReadRequest{id});
}

void Core::confirm_keep_alive(const Confirming& confirming) {
    using Verdict = proto::KeepAliveAnswer::Verdict;
    using Why = statemachine::Denied::Why;
    if (const auto denied = machine_.denial_of_keep_alive(confirming.caller, confirming.session)) {
        const Verdict verdict = denied->why == Why::unproved    ? Verdict::unproved
                                : denied->why == Why::not_owner ? Verdict::not_owner
                                                                : Verdict::no_sessions;
        return answer_keep_alive(confirming, {.verdict = verdict});
    }
    const auto ttl = renew(confirming.session);
    if (!ttl) {
        answer_keep_alive(confirming, {.verdict = Verdict::not_found});
        return;
    }
    answer_keep_alive(confirming, {.verdict = Verdict::kept,
                                   .expires_in = *ttl,
                                   .leader_start = machine_.globals().leader_start});
}

void Core::answer_keep_alive(const Confirming& confirming, proto::KeepAliveAnswer answer) {
    answer.number = confirming.number;
    if (confirming.from == config_.self) {
        on(config_.self, answer);
    } else {
        send(confirming.from, answer);
    }
}

// What a deposed leader believes of sessions is not worth telling: confirmed like a read.
void Core::on(paxos::MemberId from, proto::LeasesAsk ask) {
    LeasesAsked asked{from, std::move(ask)};
    if (!leader_started_ || leases_asked_.size() >= config_.limits.lease_questions) {
        return answer_leases(asked, false);
    }
    const std::uint64_t id = next_read_id();
    leases_asked_.emplace(id, std::move(asked));
    step(paxos::ReadRequest{id});
}

void Core::answer_leases(const LeasesAsked& asked, bool confirmed) {
    proto::LeasesAnswer answer{.number = asked.ask.number};
    if (confirmed) {
        for (const auto session : asked.ask.sessions) {
            const auto left = leases_.expires_in(session, now_);
            if (left) answer.leases.push_back({session, *left});
        }
    }
    if (asked.from == config_.self) {
        on(config_.self, answer);
    } else {
        send(asked.from, std::move(answer));
    }
}

}  // namespace gavel::core
