// Replica: what a leader does, and when it had better not be one.

#include <algorithm>
#include <utility>

#include "paxos/replica.h"

namespace gavel::paxos {

// What a leader does as time passes, and what it does first when it has just become one.
Effects Replica::lead() {
    if (!proposer_.leads()) return {};
    if (leader_ != config_.self) {
        leader_ = config_.self;
        leader_ballot_ = proposer_.ballot();
        leading_since_ = now_;
        slow_disk_.on_leader();
        last_heartbeat_ = now_;
        notified_prefix_ = learner_.chosen_prefix();
        return heartbeat(reader_.round());
    }
    if (now_ - last_heartbeat_ < config_.protocol.heartbeat_ms) return {};
    last_heartbeat_ = now_;
    return heartbeat(reader_.round());
}

// A leader or candidate that gets no further yields after that.
std::uint64_t Replica::patience_ms() const {
    const std::uint64_t usual_ms = 4 * config_.protocol.election_timeout_ms;
    return proposer_.leads() ? usual_ms + disk_grace_ms()
                             : slow_disk_.candidate_timeout_ms(usual_ms);
}

// Whoever was removed is told for a while how far all is chosen: one that does not know that it is
// no member any more asks the others who were removed, has a quorum of the old set, and deposes
// this leader.
Effects Replica::heartbeat(std::uint64_t round) {
    Effects effects;
    notified_prefix_ = learner_.chosen_prefix();
    std::vector<MemberId> told = membership_.everyone();
    for (const auto& [member, since] : gone_) {
        if (now_ - since < patience_ms()) told.push_back(member);
    }
    for (const MemberId member : told) {
        if (member == config_.self) continue;
        effects.at_once.push_back(
            {member, Heartbeat{proposer_.ballot(), round, learner_.chosen_prefix()}});
    }
    return effects;
}

// An epoch that is decided governs once the slots before it are chosen. In a quiet cluster nothing
// else would fill them; one no-op in its first slot shows that it works.
Effects Replica::fill_window() {
    Effects effects;
    while (proposer_.can_propose() && proposer_.next() <= membership_.newest_from() &&
           membership_.newest_from() > membership_.executed().next()) {
        append(effects, proposer_.propose(Value{}, now_));
    }
    return effects;
}

// A leader that is removed leads up to the last slot that it may; then those who follow are asked
// to stand, the best informed first, so that nobody has to wait for a timeout.
Effects Replica::leave_to_successors() {
    if (!proposer_.is_done()) {
        asked_to_stand_.clear();
        return {};
    }
    if (!proposer_.leads()) {
        step_down();
        elector_.on_defeat(now_);
        return {};
    }
    if (!asked_to_stand_.empty() && now_ - handed_over_ < config_.protocol.heartbeat_ms) return {};
    handed_over_ = now_;
    const auto& voters = governing().voters;
    std::optional<MemberId> successor;
    for (const MemberId voter : voters) {
        if (asked_to_stand_.contains(voter)) continue;
        if (!successor || executed_by(voter) > executed_by(*successor)) successor = voter;
    }
    if (!successor) {  // All were asked, of a set that may have followed another one meanwhile.
        successor = voters.front();
        asked_to_stand_.clear();
    }
    asked_to_stand_.insert(*successor);
    return {.at_once = {{*successor, HandOver{proposer_.ballot()}}}};
}

Effects Replica::confirm_reads() {
    if (!proposer_.leads()) return {};
    // Never below what recovery settled. C(e+1) must be known and have promised: until then another
    // leader's value may be chosen there and executed elsewhere.
    Slot index = std::max(learner_.chosen_prefix(), proposer_.recovered());
    // Others may have learned, and told a client, that what is under way was chosen.
    const bool may_be_last = config_.protocol.learner_mode.kind != LearnerMode::Kind::leader;
    if (may_be_last) index = std::max(index, Slot{proposer_.next().number - 1});
    // A window that is always full would never let a read begin.
    reads_hold_ = may_be_last && reader_.is_asked() && !membership_.knows(index.next());
    if (!membership_.knows(index.next()) || !proposer_.is_settled(index.next())) return {};
    auto [begin, effects] = reader_.begin_round(index);
    if (begin) append(effects, heartbeat(reader_.round()));
    return effects;
}

// It owes this member a vote, and has been silent since. Where all disks are slow one leader would
// depose the other for ever: a disk that goes on after all is given more time from then on.
bool Replica::own_disk_stalls() const {
    const auto silent_ms = [&](Tick vote) { return now_ - std::max(vote, own_disk_answered_at_); };
    const auto needed = proposer_.own_vote_outstanding();
    const std::uint64_t most_ms =
        own_disk_is_slow_ ? patience_ms() : config_.protocol.election_timeout_ms + disk_grace_ms();
    if (needed && silent_ms(*needed) >= most_ms) return true;
    return proposer_.leads() && own_vote_ && silent_ms(own_vote_->second) >= patience_ms();
}

void Replica::on_own_vote(const Accepted& accepted) {
    own_disk_answered_at_ = now_;
    if (!own_vote_ || own_vote_->first != accepted.slot || accepted.ballot != proposer_.ballot()) {
        return;
    }
    if (now_ - own_vote_->second < config_.protocol.election_timeout_ms) own_disk_is_slow_ = false;
    own_vote_.reset();
}

// It is connected to members whose disks stall: these answer heartbeats, and keep it in touch, but
// do not vote or promise. Whom all answer has every vote that another leader could get.
bool Replica::gets_nothing_chosen() const {
    const auto waits = proposer_.waits_since();
    return waits && now_ - std::max(*waits, prefix_moved_at_) >= patience_ms() && !all_answer();
}

bool Replica::all_answer() const {
    return std::ranges::all_of(governing().voters, [&](MemberId voter) {
        const auto contact = contact_.find(voter);
        return voter == config_.self ||
               (contact != contact_.end() &&
                now_ - contact->second < config_.protocol.election_timeout_ms);
    });
}

// A leader, or a candidate, that a majority no longer answers, that gets nothing chosen, or whose
// own disk stalls, yields: its heartbeats would only keep the others from electing one that works.
bool Replica::has_lost_touch() const {
    if (now_ - leading_since_ < config_.protocol.election_timeout_ms) return false;
    if (own_disk_stalls()) return true;
    if (proposer_.leads() && gets_nothing_chosen()) return true;

    Votes in_touch;
    if (proposer_.leads()) in_touch.add(config_.self);
    for (const auto& [member, when] : contact_) {
        if (now_ - when < config_.protocol.election_timeout_ms) in_touch.add(member);
    }
    if (proposer_.leads()) return !in_touch.is_quorum(governing());
    // A candidate gives its ballot more time, as learning what is missing may take a while.
    return now_ - leading_since_ >= patience_ms();
}

// Of one that has lost touch: for want of answers, and not because of a disk.
bool Replica::is_cut_off() const {
    if (own_disk_stalls()) return false;
    if (proposer_.leads()) return !gets_nothing_chosen();
    Votes answered;
    for (const auto& [member, when] : contact_) answered.add(member);
    return answered.has(config_.self) && !answered.is_quorum(governing());
}

}  // namespace gavel::paxos
