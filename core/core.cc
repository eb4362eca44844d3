#include "core/core.h"

#include <algorithm>
#include <type_traits>

#include "base/exhaustive.h"
#include "base/invariant.h"
#include "core/membership/roster.h"

namespace gavel::core {
namespace {

using paxos::MemberId;
using paxos::Tick;

paxos::Replica::Restored restored_for(const statemachine::Machine& machine,
                                      const paxos::Durable& durable) {
    paxos::Replica::Restored restored{
        .durable = durable, .alpha = machine.globals().alpha, .executed = {machine.applied()}};
    for (const auto& epoch : machine.globals().epochs) {
        restored.epochs[{epoch.first_slot}] = to_paxos(epoch);
    }
    return restored;
}

paxos::Replica::Config replica_config(const Core::Config& config) {
    return {.self = config.self,
            .boot = config.boot,
            .seed = config.seed,
            .protocol = config.protocol,
            .elections = config.elections,
            .limits = config.paxos_limits};
}

bool asks_for_something(const proto::PeerMessage& message) {
    const auto asks = []<class Message>(const Message& one) {
        using namespace proto;  // NOLINT(google-build-using-namespace)
        if constexpr (std::is_same_v<Message, paxos::Message>) {
            return std::holds_alternative<paxos::Learn>(one);
        } else {
            return !OneOf<Message, KeepAliveAnswer, LeasesAnswer, SnapshotChunk, MemberReport,
                          Standing>;
        }
    };
    return std::visit(asks, message);
}

// These come by the hundred. Chosen commands wait while they do, and are executed in a row.
bool is_of_the_stream(const proto::PeerMessage& message) {
    const auto* inner = std::get_if<paxos::Message>(&message);
    if (const auto* heartbeat = std::get_if<paxos::Heartbeat>(inner)) return heartbeat->round == 0;
    return std::get_if<paxos::Accept>(inner) != nullptr ||
           std::get_if<paxos::Accepted>(inner) != nullptr;
}

}  // namespace

Core::Core(Config config, statemachine::Machine machine, const paxos::Durable& durable, Tick now,
           statemachine::TimeMs wall, Replayed replayed)
    : config_(std::move(config)),
      machine_(std::move(machine)),
      replica_(replica_config(config_), restored_for(machine_, durable), now),
      now_(now),
      started_at_(now),
      wall_(wall),
      clocks_(config_.self, now, wall),
      rise_({.self = config_.self,
             .newest = config_.newest_level,
             .marked = config_.marked,
             .is_fresh = config_.rises_if_new && machine_.globals().leader_start == 0 &&
                         replayed.slots == 0 && durable.log.empty()},
            now),
      last_question_(config_.boot << 40),
      durable_applied_(machine_.applied() - replayed.slots),
      dirty_(std::move(replayed.dirty)),
      dirty_weight_(replayed.weight),
      hashes_(config_.self),
      sink_(machine_.limits(), machine_.globals().alpha) {
    // Outstanding numbers stay less than a request window apart, or a repeat could not be told.
    config_.limits.submissions =
        std::min(config_.limits.submissions, machine_.limits().request_window - 1);
    for (const auto& waiter : machine_.waiters()) absences_.note(waiter);
    for (const auto& [slot, hash] : replayed.hashes) hashes_.note_own({slot}, hash);
    note_named_slots();
    step(paxos::Start{});
    // Nobody waits for a turn yet.
    while (!chosen_.empty()) {
        begin_executing_anew();
        execute_some();
    }
    dirty_->merge_latest();
}

void Core::step(const paxos::Input& input) {
    if (undecodable_.empty()) spend(replica_.step(input));
}

void Core::spend(paxos::Effects effects) {
    if (!effects.records.empty()) turn_.records.reserve(Turn::usual_count);
    std::move(effects.records.begin(), effects.records.end(), std::back_inserter(turn_.records));
    take_messages(effects.once_durable, turn_.once_durable);
    take_messages(effects.at_once, turn_.at_once);
    std::move(effects.log_reads.begin(), effects.log_reads.end(),
              std::back_inserter(turn_.log_reads));
    if (effects.snapshot_wanted) {
        ask_for_snapshot(sink_.want(*effects.snapshot_wanted, replica_.chosen_prefix(), now_));
    }
    if (effects.role) on_role(*effects.role);
    for (auto& chosen : effects.chosen) {
        chosen_bytes_ += chosen.value.command.size();
        chosen_.push_back(std::move(chosen));
    }
    // Commands are cheaper to execute in a row, so they wait for what else the turn brings.
    if (!effects.chosen.empty() && is_far_behind()) execute_some();
    for (const auto& read : effects.reads) on_read_confirmed(read);
}

void Core::take_messages(std::vector<paxos::Envelope>& from, std::vector<Outgoing>& into) {
    for (auto& envelope : from) {
        // What is being fetched need not be learned as well.
        if (learns_later() && std::holds_alternative<paxos::Learn>(envelope.message)) continue;
        if (envelope.peer != config_.self) ++sent_.at(envelope.message.index());
        into.reserve(Turn::usual_count);
        into.emplace_back(envelope.peer, std::move(envelope.message));
    }
}

void Core::tick(Tick now, statemachine::TimeMs wall) {
    now_ = std::max(now_, now);
    wall_ = wall;
    execute_some();  // Or a command that was chosen in time might be given up as late.
    tend_clocks();
    step(paxos::TimePassed{now_});
    rise_.tick(now_, machine_.globals());
    run_leader_timers();
    sluice_.tick(now_);
    expire_requests();
    end_waits_of_the_absent();
    resend();
    seek_comparison();
    report_to_others();
    go_on_fetching();
}

void Core::receive(MemberId from, proto::PeerMessage&& message) {
    // A hand-over, for one, may rest on the change of members that came just before it.
    if (!is_of_the_stream(message)) execute_some();
    // A number that the state has not given out may be a newer member's, or anybody's.
    const bool is_unknown = from != config_.self && from.number >= machine_.globals().next_member;
    if (is_unknown && asks_for_something(message)) return;
    if (from != config_.self) contact_[from] = now_;
    std::visit([&](auto& alternative) { on(from, std::move(alternative)); }, message);
}

void Core::on(MemberId from, paxos::Message&& message) {
    if (std::holds_alternative<paxos::LearnAnswer>(message)) {
        if (learns_later()) return;
        catches_up_ = true;
    }
    step(paxos::Received{{from, std::move(message)}});
    fetch_rather_than_learn();
}

void Core::peer_died(MemberId peer) {
    unready_.insert(peer);
    step(paxos::PeerDied{peer});
}

void Core::send(MemberId to, proto::PeerMessage message) {
    turn_.at_once.emplace_back(to, std::move(message));
}

std::optional<EarlyPart> Core::hand_on() {
    // One command is executed sooner than a commit notice is sent.
    const bool is_worth_it = !turn_.records.empty() || !queue_.empty() || chosen_.size() > 1;
    if (chosen_.empty() || !is_worth_it) return std::nullopt;
    pump();
    step(paxos::Flush{});
    // The driver has to learn of these before anything leaves.
    if (turn_.diverged || !undecodable_.empty() || !turn_.roles.empty()) return std::nullopt;
    return EarlyPart{std::exchange(turn_.records, {}), std::exchange(turn_.once_durable, {}),
                     std::exchange(turn_.at_once, {})};
}

Turn Core::end_turn() {
    execute_some();
    let_heavy_ones_go();
    pump();
    step(paxos::Flush{});
    // A round of reads that waited for room in the window has begun: commands go on.
    if (!queue_.empty() && replica_.can_propose() && !held_back_since_) {
        pump();
        step(paxos::Flush{});
    }
    execute_some();  // Votes that came early may have been counted just now.
    dirty_->merge_latest();
    serve_ready_reads();
    answer_hand_overs();
    tell_need_of_snapshot();
    tell_once_caught_up();
    hand_out_a_snapshot();
    turn_.retired = is_dismissed(config_.self.number);
    turn_.undecodable = undecodable_;
    turn_.has_more = !chosen_.empty();
    begin_executing_anew();
    return std::exchange(turn_, {});
}

// ---- State on its way to the disk ---------------------------------------------------------------

StateBatch Core::take_state_batch() {
    dirty_->merge_latest();
    StateBatch batch{.globals = machine_.globals(), .bytes = dirty_->bytes()};
    batch.rows = dirty_->take();
    dirty_weight_ = 0;
    return batch;
}

StateBatch Core::take_whole_state() {
    StateBatch batch = take_state_batch();
    batch.is_whole = true;
    batch.rows = {};
    for (auto& row : machine_.unsorted_rows()) batch.rows.push_back(std::move(row));
    return batch;
}

void Core::check_invariants() const {
    replica_.check_invariants();
    machine_.check_invariants();
    invariant(machine_.applied() == replica_.membership().executed().number,
              "replica and state machine agree on what is executed");
    invariant(pending_.size() <= config_.limits.submissions, "submissions are bounded");
    invariant(replica_.reads_waiting() <= config_.limits.reads + config_.limits.keep_alives +
                                              config_.limits.lease_questions,
              "reads are bounded");
    invariant(queue_.size() <= config_.limits.queued_commands + config_.limits.pace.commands,
              "queued commands are bounded");
    invariant(taken_.empty() || replica_.role() == paxos::Role::leader,
              "who does not lead has taken nothing");
    invariant(leases_asks_.size() <= config_.limits.lease_questions &&
                  leases_asked_.size() <= config_.limits.lease_questions,
              "questions about leases are bounded");
    invariant(hand_overs_.size() <= config_.limits.hand_overs, "wishes to hand over are bounded");
    invariant(wait_count_ <= config_.limits.waits + config_.limits.submissions,
              "waits are bounded");
}

}  // namespace gavel::core
