// Replica: whom it follows, and how it comes to stand.

#include <algorithm>

#include "paxos/replica.h"

namespace gavel::paxos {

void Replica::step_down() {
    if (leader_ == config_.self) leader_ = {};
    proposer_.abandon();
    reads_hold_ = false;
    reader_.reset();
    contact_.clear();
    own_vote_.reset();
    executed_by_.clear();
    learns_first_until_.reset();
}

void Replica::follow(MemberId leader, Ballot ballot) {
    deposed_by_ = {};
    if (proposer_.phase() != Proposer::Phase::idle && proposer_.ballot() < ballot) step_down();
    canvass_.reset();
    learns_first_until_.reset();
    // A larger ballot's leader is believed in, but not for ever: where a set of others followed,
    // the ballots of those who lead it need not be larger.
    if (ballot < leader_ballot_ && !elector_.would_promise(now_)) return;
    if (leader_ != leader || leader_ballot_ != ballot) {
        leader_ = leader;
        leader_ballot_ = ballot;
        reader_.reset();
    }
    elector_.on_leader_heard(now_);
    slow_disk_.on_leader();
}

// Who may not stand asks all the same: so it finds out what it missed, its own removal perhaps, and
// tells a set of newcomers that they are one.
Effects Replica::canvass() {
    elector_.on_defeat(now_);  // Unless a majority says yes before this runs out.
    ++canvass_number_;
    deposed_by_ = {};
    canvass_ = membership_.may_stand(config_.self) ? std::optional(Votes()) : std::nullopt;
    ahead_.reset();
    ahead_prefix_ = learner_.chosen_prefix();
    return ask_in_canvass();
}

Effects Replica::ask_in_canvass() {
    canvassed_at_ = now_;
    Effects effects;
    for (const MemberId member : membership_.everyone()) {
        if (canvass_ && canvass_->has(member)) continue;
        effects.at_once.push_back({member, Canvass{canvass_number_, learner_.chosen_prefix()}});
    }
    return effects;
}

// Without a leader nobody else replaces an informant that is gone, and the others may know less.
void Replica::hear_in_canvass(MemberId from, Slot chosen_prefix) {
    hear_of(from, chosen_prefix);
    if (asks_in_vain_ && from != informant_ && chosen_prefix > learner_.chosen_prefix()) {
        informant_ = from;
        asks_in_vain_ = false;
    }
}

Effects Replica::on_message(MemberId from, const Canvass& canvass) {
    hear_in_canvass(from, canvass.chosen_prefix);
    // Nobody came to lead at the higher ballot, and the others still stick to this member.
    if (from == deposed_by_) elector_.hurry(now_);
    const bool leads = proposer_.leads() && from != config_.self;
    // A leader that canvasses leads no more.
    const bool would = !leads && (elector_.would_promise(now_) || from == leader_);
    return {.at_once = {{from, CanvassAnswer{canvass.number, would, acceptor_.promised(),
                                             learner_.chosen_prefix()}}}};
}

Effects Replica::on_message(MemberId from, const CanvassAnswer& answer) {
    highest_seen_ = std::max(highest_seen_, answer.promised);
    hear_in_canvass(from, answer.chosen_prefix);
    if (!canvass_ || answer.number != canvass_number_) return {};
    if (proposer_.phase() != Proposer::Phase::idle) return {};
    if (answer.chosen_prefix > ahead_prefix_) {
        ahead_ = from;
        ahead_prefix_ = answer.chosen_prefix;
    }
    if (!answer.would) return {};
    canvass_->add(from);
    if (!canvass_->is_quorum(governing())) return {};

    canvass_.reset();
    if (!ahead_) return stand();
    // It would have to learn this before it leads anyhow; until then another may be faster.
    learner_.hear_of(ahead_prefix_);
    informant_ = ahead_;
    learns_first_until_ = now_ + config_.protocol.election_timeout_ms;
    return ask_to_learn(true);
}

Effects Replica::stand() {
    learns_first_until_.reset();
    canvass_.reset();
    if (!membership_.may_stand(config_.self)) return {};

    const Ballot known = std::max({highest_seen_, acceptor_.promised(), leader_ballot_});
    const Ballot ballot{.round = known.round + 1, .member = config_.self};
    highest_seen_ = ballot;
    ++ballots_tried_;
    slow_disk_.on_new_ballot();
    leader_ = {};
    reader_.reset();
    contact_.clear();
    own_vote_.reset();
    executed_by_.clear();
    leading_since_ = now_;
    elector_.on_promised(now_);
    return proposer_.start(ballot, now_);
}

Effects Replica::on(const Outbid& outbid) {
    if (!proposer_.leads() || proposer_.ballot() >= outbid.ballot) return {};
    // One that is leaving has to go on until its successors can take over.
    if (!membership_.may_lead(config_.self, proposer_.next())) return {};
    highest_seen_ = std::max(highest_seen_, outbid.ballot);
    step_down();
    return stand();
}

Effects Replica::on_message(MemberId from, const HandOver& hand_over) {
    if (from != leader_ || hand_over.ballot != leader_ballot_) return {};
    return stand();
}

Effects Replica::on_message(MemberId from, const Prepare& prepare) {
    if (is_of_the_past(from)) return {};
    Effects effects = acceptor_.on_prepare(from, prepare);
    if (acceptor_.promised() != prepare.ballot || from == config_.self) return effects;
    // Who leads already asks those who vote from some slot on.
    if (from == leader_ && prepare.ballot == leader_ballot_) {
        elector_.on_leader_heard(now_);
        return effects;
    }
    if (proposer_.phase() != Proposer::Phase::idle && proposer_.ballot() < prepare.ballot) {
        step_down();
    }
    deposed_by_ = {};
    if (leader_ballot_ < prepare.ballot) leader_ = {};
    canvass_.reset();
    learns_first_until_.reset();
    elector_.on_promised(now_);
    return effects;
}

Effects Replica::on_message(MemberId from, const Promise& promise) {
    Effects effects;
    const bool is_late = role() == Role::follower || promise.ballot < proposer_.ballot();
    if (is_late && from != config_.self && !hears_leader()) slow_disk_.on_late_promise();
    hear_of(from, promise.chosen_prefix);
    for (const auto& [slot, report] : promise.reports) {
        if (const auto* chosen = std::get_if<KnownChosen>(&report)) {
            append(effects, learn_value(slot, chosen->value));
        }
    }
    append(effects, proposer_.on_promise(from, promise, now_));
    append(effects, lead());
    append(effects, ask_to_learn(false));
    return effects;
}

Effects Replica::on_message(MemberId from, const Reject& reject) {
    highest_seen_ = std::max(highest_seen_, reject.promised);
    if (is_of_the_past(from)) return {};
    const bool mine = proposer_.phase() != Proposer::Phase::idle &&
                      reject.refused == proposer_.ballot() && reject.promised > reject.refused;
    if (mine) {
        if (proposer_.leads()) deposed_by_ = from;
        step_down();
        elector_.on_outbid(now_);
    }
    return {};
}

}  // namespace gavel::paxos
