#include "paxos/replica.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"
#include "paxos/recovery.h"

namespace gavel::paxos {
namespace {

Limits with_window(Limits limits, std::uint64_t alpha) {
    limits.accept_ahead += 4 * alpha;
    return limits;
}

}  // namespace

Replica::Replica(Config config, const Restored& restored, Tick now)
    : config_(std::move(config)),
      membership_(restored.alpha, restored.executed, restored.epochs),
      acceptor_(config_.boot, with_window(config_.limits, restored.alpha), restored.durable,
                chosen_without_a_gap(restored.durable, restored.executed)),
      learner_(config_.limits, restored.durable, restored.executed),
      proposer_(config_.self, config_.limits, membership_, learner_, config_.protocol.learner_mode),
      elector_(config_.seed, config_.protocol.heartbeat_ms, config_.protocol.election_timeout_ms,
               now),
      reader_(config_.self, config_.boot, config_.limits, membership_),
      now_(now),
      highest_seen_(std::max(restored.durable.attempted, restored.durable.promised)),
      recorded_prefix_(restored.durable.chosen_prefix),
      canvass_number_(config_.boot << 40),
      tally_(with_window(config_.limits, restored.alpha).accept_ahead) {
    invariant(static_cast<bool>(config_.self), "a member has an id");
}

Effects Replica::step(const Input& input) {
    Effects effects =
        std::visit([this](const auto& alternative) { return on(alternative); }, input);
    finish(effects);
    return effects;
}

// Steps in what this member said to itself and need not be durable first, tells the acceptor how
// far everything is chosen, and reports a change of role.
void Replica::finish(Effects& effects) {
    // A whole window may be filled at once, so the gaps are closed in one pass.
    std::size_t kept = 0;
    for (std::size_t at = 0; at < effects.at_once.size(); ++at) {
        if (effects.at_once[at].peer == config_.self) {
            append(effects, on(Received{std::move(effects.at_once[at])}));
            continue;
        }
        if (kept != at) effects.at_once[kept] = std::move(effects.at_once[at]);
        ++kept;
    }
    effects.at_once.resize(kept);
    acceptor_.on_prefix(learner_.chosen_prefix());
    tally_.on_prefix(learner_.chosen_prefix());
    if (learner_.chosen_prefix() > prefix_) {
        prefix_ = learner_.chosen_prefix();
        prefix_moved_at_ = now_;
    }
    // The prefix is worth no write of its own: it rides on the next one.
    if (!effects.records.empty() && learner_.chosen_prefix() > recorded_prefix_) {
        recorded_prefix_ = learner_.chosen_prefix();
        effects.records.emplace_back(PrefixRecord{recorded_prefix_});
    }
    const RoleReport report{
        role(), proposer_.phase() == Proposer::Phase::idle ? leader_ballot_ : proposer_.ballot(),
        leader_};
    if (report != reported_) {
        reported_ = report;
        effects.role = report;
    }
}

Role Replica::role() const {
    switch (proposer_.phase()) {
        case Proposer::Phase::leading:
            return Role::leader;
        case Proposer::Phase::recovering:
            return Role::candidate;
        case Proposer::Phase::idle:
            break;
    }
    return Role::follower;
}

const Epoch& Replica::governing() const {
    return membership_.epoch_of(
        std::min(learner_.chosen_prefix().next(), membership_.window_end()));
}

std::optional<Slot> Replica::executed_by(MemberId peer) const {
    const auto known = executed_by_.find(peer);
    if (known == executed_by_.end()) return std::nullopt;
    return known->second;
}

// ---- Inputs -------------------------------------------------------------------------------------

Effects Replica::on(const Start&) {
    Effects effects = learner_.start();
    const Epoch& epoch = governing();
    if (epoch.voters.size() == 1 && epoch.has_voter(config_.self)) elector_.hurry(now_);
    return effects;
}

// It was removed, and does not know it yet: what it asks as a leader, or to become one, would
// depose the one that this member hears.
bool Replica::is_of_the_past(MemberId from) const {
    return from != config_.self && from != leader_ && gone_.contains(from) && hears_leader();
}

Effects Replica::on(const Received& received) {
    const MemberId from = received.envelope.peer;
    if (proposer_.phase() != Proposer::Phase::idle) {
        // Only answers at this ballot are a sign that a member still follows.
        const bool follows = std::visit(
            [&](const auto& message) {
                using T = std::decay_t<decltype(message)>;
                if constexpr (std::is_same_v<T, Promise> || std::is_same_v<T, Accepted> ||
                              std::is_same_v<T, HeartbeatAck>) {
                    return message.ballot == proposer_.ballot();
                }
                return false;
            },
            received.envelope.message);
        if (follows) contact_[from] = now_;
    }
    return std::visit([&](const auto& message) { return on_message(from, message); },
                      received.envelope.message);
}

Effects Replica::on(const Propose& propose) {
    invariant(!propose.value.is_noop(), "a command is not empty");
    notified_prefix_ = learner_.chosen_prefix();
    return proposer_.propose(propose.value, now_);
}

Effects Replica::on(const Executed& executed) {
    invariant(executed.slot <= learner_.chosen_prefix(), "only what is chosen is executed");
    const auto gone = executed.left ? membership_.on_executed(executed.slot, *executed.left)
                                    : membership_.on_executed(executed.slot);
    for (const MemberId member : gone) gone_[member] = now_;
    if (proposer_.phase() == Proposer::Phase::idle || proposer_.can_propose()) return {};
    Effects effects = proposer_.advance(now_);
    append(effects, lead());
    return effects;
}

Effects Replica::on(const ReadRequest& request) {
    reader_.on_read(request.read);
    return {};
}

Effects Replica::on(const ReadGivenUp& given_up) {
    reader_.give_up(given_up.read);
    return {};
}

Effects Replica::on(const Flush&) {
    const bool led = proposer_.leads();
    Effects effects = learn_by_early_votes();
    // Who has just come to lead says so first, at a slot that is still free.
    if (!led && proposer_.leads()) return effects;
    if (proposer_.phase() != Proposer::Phase::idle) {
        append(effects, fill_window());
        append(effects, confirm_reads());
        // Where acceptors tell everyone, nobody waits for the leader to say it.
        const bool awaited = config_.protocol.learner_mode.kind != LearnerMode::Kind::broadcast;
        if (proposer_.leads() && awaited && learner_.chosen_prefix() > notified_prefix_) {
            append(effects, heartbeat(0));
        }
        append(effects, leave_to_successors());
        append(effects, notify_others());
        return effects;
    }
    append(effects, notify_others());
    if (!leader_ || leader_ == config_.self) return effects;
    const auto ask = reader_.ask(false);
    if (!ask) return effects;
    asked_read_index_ = now_;
    effects.at_once.push_back({leader_, *ask});
    return effects;
}

Effects Replica::on(const PeerDied& died) {
    if (died.peer == std::max(highest_seen_, acceptor_.promised()).member)
        elector_.on_candidate_dead();
    if (died.peer != leader_) return {};
    leader_ = {};
    elector_.on_leader_dead(now_);
    return {};
}

Effects Replica::on(const PeerMet& met) {
    if (!proposer_.leads() || met.peer == config_.self) return {};
    return {.at_once = {{met.peer, Heartbeat{proposer_.ballot(), reader_.round(),
                                             learner_.chosen_prefix()}}}};
}

Effects Replica::on(const Transfer& transfer) {
    if (!proposer_.leads() || transfer.to == config_.self) return {};
    if (!governing().has_voter(transfer.to)) return {};
    return {.at_once = {{transfer.to, HandOver{proposer_.ballot()}}}};
}

Effects Replica::on(const Committed& committed) {
    slow_disk_.on_commit(committed.took_ms);
    return {};
}

Effects Replica::on(const TimePassed& time) {
    now_ = std::max(now_, time.now);
    const std::uint64_t retransmit_ms = 2 * config_.protocol.heartbeat_ms;

    Effects effects = proposer_.on_tick(now_, retransmit_ms, config_.protocol.election_timeout_ms);
    append(effects, lead());
    if (proposer_.phase() == Proposer::Phase::idle) {
        const bool caught_up = learns_first_until_ && learner_.chosen_prefix() >= ahead_prefix_;
        const bool waited = learns_first_until_ && now_ >= *learns_first_until_;
        if (caught_up || waited) {
            append(effects, stand());
        } else if (!learns_first_until_ && config_.elections &&
                   elector_.due(now_, slow_disk_.grace_ms())) {
            append(effects, canvass());
        } else if (canvass_ && now_ - canvassed_at_ >= elector_.ask_again_ms()) {
            append(effects, ask_in_canvass());  // A cut may have healed since.
        }
        if (leader_ && now_ - asked_read_index_ >= retransmit_ms) {
            if (const auto ask = reader_.ask(true)) {
                asked_read_index_ = now_;
                effects.at_once.push_back({leader_, *ask});
            }
        }
    } else if (has_lost_touch()) {
        if (own_disk_stalls()) own_disk_is_slow_ = true;
        const bool was_cut_off = is_cut_off();
        step_down();
        elector_.on_defeat(now_);
        // When the cut heals, its last heartbeat or its ballot may keep the others from standing.
        if (was_cut_off) elector_.hurry(now_);
    }
    // A quorum has voted and what for has not arrived by now: it is asked for.
    const Slot missing = learner_.chosen_prefix().next();
    if (membership_.knows(missing)) {
        const auto ballot = tally_.quorum_in(missing, membership_.epoch_of(missing));
        if (ballot) hear_of(tally_.last_voter(missing), missing);
    }
    const bool again = asked_to_learn_ && now_ - *asked_to_learn_ >= retransmit_ms;
    if (again) asks_in_vain_ = learner_.is_behind();
    append(effects, ask_to_learn(again));
    return effects;
}

// ---- Accepting and learning ---------------------------------------------------------------------

Effects Replica::on_message(MemberId from, const Accept& accept) {
    if (is_of_the_past(from)) return {};
    if (from != config_.self && accept.ballot >= acceptor_.promised()) {
        follow(from, accept.ballot);
    }
    Effects effects = acceptor_.on_accept(from, accept);
    const bool votes = !effects.once_durable.empty();
    if (from == config_.self && votes && !own_vote_) own_vote_ = {accept.slot, now_};
    if (from == config_.self) slow_disk_.on_proposed(accept.slot, now_);
    tell_learners(from, accept, effects);
    // The others' votes may have overtaken what they are for.
    append(effects, learn_by_votes(accept.slot));
    if (from == config_.self || accept.ballot < acceptor_.promised()) return effects;
    append(effects, learner_.on_notice(accept.ballot, accept.chosen_prefix, acceptor_));
    informant_ = from;
    append(effects, ask_to_learn(false));
    return effects;
}

// The acceptor's vote goes to who proposed; the learners that the mode names are told as well.
void Replica::tell_learners(MemberId proposer, const Accept& accept, Effects& effects) {
    const auto mode = accept.learner_mode;
    const bool voted = !effects.once_durable.empty();
    if (!voted || mode.kind == LearnerMode::Kind::leader) return;
    if (mode.kind == LearnerMode::Kind::set) in_a_set_ = std::max(in_a_set_, accept.ballot);
    const Epoch& epoch = membership_.epoch_of(std::min(accept.slot, membership_.window_end()));
    if (!epoch.has_voter(config_.self)) return;

    const auto tell = [&](MemberId learner) {
        if (learner == proposer) return;
        effects.once_durable.push_back({learner, Accepted{accept.ballot, accept.slot}});
    };
    if (mode.kind == LearnerMode::Kind::broadcast) {
        for (const MemberId learner : membership_.everyone()) tell(learner);
        return;
    }
    // The voters that follow the proposer, in a circle: all acceptors find the same ones.
    const auto& voters = epoch.voters;
    const auto after = std::ranges::upper_bound(voters, proposer) - voters.begin();
    for (std::size_t told = 1; told < std::min<std::size_t>(mode.size, voters.size()); ++told) {
        tell(voters[(static_cast<std::size_t>(after) + told - 1) % voters.size()]);
    }
}

Effects Replica::learn_by_votes(Slot slot) {
    if (learner_.knows(slot) || !membership_.knows(slot)) return {};
    const auto ballot = tally_.quorum_in(slot, membership_.epoch_of(slot));
    if (!ballot) return {};
    const Proposal* accepted = acceptor_.accepted(slot);
    if (accepted == nullptr || accepted->ballot != *ballot) return {};
    ++learned_by_votes_;
    if (*ballot == in_a_set_) to_notify_[slot] = *ballot;
    const Value value = accepted->value;
    Effects effects = learn_value(slot, value);
    append(effects, proposer_.advance(now_));
    append(effects, lead());
    return effects;
}

// Votes that came before it was known whose count there.
Effects Replica::learn_by_early_votes() {
    Effects effects;
    Slot before{};
    do {
        before = learner_.chosen_prefix();
        append(effects, learn_by_votes(before.next()));
    } while (before < learner_.chosen_prefix());
    return effects;
}

// What a distinguished learner found out by itself and others may not know (S21).
Effects Replica::notify_others() {
    Effects effects;
    std::vector<Notice> notices;
    for (const auto& [slot, ballot] : std::exchange(to_notify_, {})) {
        const bool goes_on = !notices.empty() && notices.back().ballot == ballot &&
                             notices.back().last.next() == slot;
        if (goes_on) {
            notices.back().last = slot;
        } else {
            notices.push_back({ballot, slot, slot});
        }
    }
    for (const Notice& notice : notices) {
        for (const MemberId member : membership_.everyone()) {
            if (member != config_.self) effects.at_once.push_back({member, notice});
        }
    }
    return effects;
}

Effects Replica::on_message(MemberId from, const Notice& notice) {
    hear_of(from, notice.last);
    Effects effects;
    const Slot before = learner_.chosen_prefix();
    const Slot last = std::min(notice.last, before + config_.limits.accept_ahead);
    for (Slot slot = std::max(notice.first, before.next()); slot <= last; slot = slot.next()) {
        const Proposal* accepted = acceptor_.accepted(slot);
        // As for any commit notice: what was accepted here at another ballot may be another value.
        if (learner_.knows(slot) || accepted == nullptr || accepted->ballot != notice.ballot) {
            continue;
        }
        ++learned_by_notice_;
        const Value value = accepted->value;
        append(effects, learn_value(slot, value));
    }
    append(effects, proposer_.advance(now_));
    append(effects, lead());
    append(effects, ask_to_learn(false));
    return effects;
}

Effects Replica::on_message(MemberId from, const Accepted& accepted) {
    if (from == config_.self) on_own_vote(accepted);
    if (proposer_.phase() != Proposer::Phase::idle && accepted.ballot == proposer_.ballot()) {
        if (from != config_.self && slow_disk_.is_timed_by(accepted.slot) &&
            governing().has_voter(from))
            slow_disk_.on_timed_vote(now_);
        auto chosen = proposer_.on_accepted(from, accepted);
        return chosen ? learned(chosen->slot, chosen->value) : Effects{};
    }
    tally_.add(from, accepted);
    return learn_by_votes(accepted.slot);
}

Effects Replica::on_message(MemberId from, const Heartbeat& heartbeat) {
    if (is_of_the_past(from)) return {};
    if (heartbeat.ballot < acceptor_.promised()) {
        return {.at_once = {{from, Reject{heartbeat.ballot, acceptor_.promised()}}}};
    }
    follow(from, heartbeat.ballot);
    Effects effects = learner_.on_notice(heartbeat.ballot, heartbeat.chosen_prefix, acceptor_);
    informant_ = from;
    append(effects, ask_to_learn(false));
    if (heartbeat.round > 0) {
        effects.at_once.push_back(
            {from, HeartbeatAck{heartbeat.ballot, heartbeat.round, membership_.executed()}});
    }
    return effects;
}

Effects Replica::on_message(MemberId from, const HeartbeatAck& ack) {
    if (!proposer_.leads() || ack.ballot != proposer_.ballot()) return {};
    auto& executed = executed_by_[from];
    executed = std::max(executed, ack.executed);
    return reader_.on_ack(from, ack.round);
}

Effects Replica::on_message(MemberId from, const Learn& learn) {
    return learner_.on_learn(from, learn);
}

Effects Replica::on_message(MemberId from, const LearnAnswer& answer) {
    Effects effects;
    hear_of(from, answer.chosen_prefix);
    const Slot before = learner_.chosen_prefix();
    Slot slot = answer.from;
    for (const Value& value : answer.values) {
        append(effects, learn_value(slot, value));
        slot = slot.next();
    }
    if (answer.oldest > before.next()) effects.snapshot_wanted = from;
    if (learner_.chosen_prefix() > before) {
        asked_to_learn_.reset();
        asks_in_vain_ = false;
    }
    append(effects, proposer_.advance(now_));
    append(effects, lead());
    append(effects, ask_to_learn(false));
    return effects;
}

void Replica::hear_of(MemberId from, Slot chosen_prefix) {
    if (chosen_prefix > learner_.heard_of()) informant_ = from;
    learner_.hear_of(chosen_prefix);
}

// A value that another member knows chosen. A leader with another proposal of its own under way in
// that slot has been overtaken: it yields before it uses what it learned, for its commit notices
// would make a lie of it.
Effects Replica::learn_value(Slot slot, const Value& value) {
    if (!proposer_.on_learned(slot, value)) step_down();
    return learned(slot, value);
}

Effects Replica::learned(Slot slot, const Value& value) {
    Effects effects = learner_.on_learned(slot, value, acceptor_);
    // Beyond a gap the acceptor has to know, lest an older ballot overwrite the chosen value.
    if (slot > learner_.chosen_prefix()) acceptor_.on_chosen(slot, value);
    return effects;
}

// Asks for chosen values that are known to exist and are missing here: of the leader, or of
// whoever told of them.
Effects Replica::ask_to_learn(bool again) {
    if (proposer_.leads() && !proposer_.wants_to_learn_from()) return {};
    if (!learner_.is_behind() || (asked_to_learn_ && !again)) return {};
    std::optional<MemberId> whom = proposer_.wants_to_learn_from();
    // A leader that has not been heard for long may be gone for good.
    const bool silent = elector_.would_promise(now_) && informant_;
    if (!whom && leader_ && leader_ != config_.self && !silent) whom = leader_;
    if (!whom) whom = informant_;
    if (!whom || *whom == config_.self) return {};
    asked_to_learn_ = now_;
    return {.at_once = {{*whom, Learn{learner_.chosen_prefix().next()}}}};
}

Effects Replica::on_message(MemberId from, const ReadIndexAsk& ask) {
    // One who does not lead says nothing: the follower asks again, of whoever leads then.
    if (proposer_.leads()) reader_.on_ask(from, ask);
    return {};
}

// An index of a leader that has been replaced may never be reached (learner modes set and
// broadcast: it may lie at what that one had under way); the read was asked of the next one.
Effects Replica::on_message(MemberId from, const ReadIndexAnswer& answer) {
    if (from != leader_) return {};
    return reader_.on_answer(answer);
}

void Replica::check_invariants() const {
    acceptor_.check_invariants();
    proposer_.check_invariants();
    invariant(membership_.executed() <= learner_.chosen_prefix(),
              "only what is chosen is executed");
    invariant(highest_seen_ >= proposer_.ballot(), "an attempted ballot is remembered");
    invariant(tally_.size() <= with_window(config_.limits, membership_.alpha()).accept_ahead,
              "what learners are told is bounded");
    if (proposer_.leads()) {
        invariant(leader_ == config_.self, "who leads believes that it leads");
    }
}

}  // namespace gavel::paxos
