// Core: how leadership goes to another member.

#include <algorithm>
#include <tuple>

#include "core/core.h"

namespace gavel::core {
namespace {

using Failure;

constexpr std::uint64_t hand_over_again_ms = 500;

}  // namespace

void Core::hand_over(std::uint64_t ticket, HandOverWish wish, std::uint64_t timeout_ms) {
    if (hand_overs_.size() >= config_.limits.hand_overs) {
        turn_.answers.emplace_back(Turn::HandedOver{ticket, Failure{Failure::Kind::overloaded}});
        return;
    }
    hand_overs_.push_back(
        {.ticket = ticket, .wish = wish, .from = {wish.instead_of}, .deadline = now_ + timeout_ms});
    dispatch(hand_overs_.back());
}

void Core::dispatch(OwnHandOver& own) {
    const paxos::MemberId leader = replica_.leader();
    if (!leader) return;
    // Once another one leads than who was to cease to, there is nothing to ask for any more.
    if (!own.from) own.from = leader;
    const auto to = own.wish.to;
    if (leader.number == to || (to == 0 && leader != own.from)) return;
    own.last_sent = now_;
    const proto::HandOverAsk ask{to, own.wish.force};
    if (leader == config_.self) {
        on(config_.self, ask);
    } else {
        send(leader, ask);
    }
}

void Core::on(paxos::MemberId, const proto::HandOverAsk& ask) {
    if (replica_.role() != paxos::Role::leader) return;
    if (ask.to == 0) {
        const auto best = successor(ask.force ? Fitness::any : Fitness::near);
        if (best) step(paxos::Transfer{*best});
    } else if (ask.force || is_near({ask.to})) {
        step(paxos::Transfer{{ask.to}});
    }
}

void Core::answer_hand_overs() {
    const paxos::MemberId leader = replica_.leader();
    if (hand_overs_.empty() || !hears_leader()) return;
    if (leader == config_.self && !leader_started_) return;
    std::erase_if(hand_overs_, [&](const OwnHandOver& own) {
        const bool done =
            own.wish.to != 0 ? leader.number == own.wish.to : own.from && leader != own.from;
        if (!done) return false;
        turn_.answers.emplace_back(
            Turn::HandedOver{own.ticket, Led{leader.number, replica_.ballot().number()}});
        return true;
    });
}

// It leaves in any case: who is far behind is better than nobody.
void Core::begin_shutdown() {
    shutting_down_ = true;
    if (replica_.role() != paxos::Role::leader) return;
    if (const auto best = successor(Fitness::any)) leave_to(*best);
}

void Core::leave_to(paxos::MemberId member) {
    left_leading_at_ = now_;
    left_to_.insert(member);
    step(paxos::Transfer{member});
}

void Core::hand_over_again() {
    for (auto& own : hand_overs_) {
        if (now_ - own.last_sent >= hand_over_again_ms || !own.from) dispatch(own);
    }
    if (!shutting_down_ || replica_.role() != paxos::Role::leader ||
        now_ - std::max(left_leading_at_, led_since_) < hand_over_again_ms) {
        return;
    }
    // Members that all stop would pass it round.
    const auto best = successor(Fitness::any);
    if (best && !unready_.contains(*best)) leave_to(*best);
}

void Core::on_readiness(paxos::MemberId peer, bool is_ready) {
    if (is_ready) {
        unready_.erase(peer);
    } else {
        unready_.insert(peer);
    }
}

// One that is not would depose this leader, and only then learn. It may be the one that asks.
bool Core::is_near(paxos::MemberId member) const {
    if (needs_snapshot(member)) return false;
    const auto executed = replica_.executed_by(member);
    return executed && replica_.chosen_prefix() <= *executed + config_.limits.successor_lag;
}

// The best informed of those who are there: what a member has executed is remembered when it has
// died.
std::optional<paxos::MemberId> Core::successor(Fitness fitness) const {
    const auto& membership = replica_.membership();
    const auto& epoch = membership.epoch_of(membership.executed().next());
    std::optional<paxos::MemberId> best;
    std::tuple<bool, bool, bool, paxos::Slot> best_rank;
    for (const auto voter : epoch.voters) {
        if (voter == config_.self || !replica_.executed_by(voter) || !in_touch(voter)) continue;
        const auto report = reports_.find(voter);
        if (report != reports_.end() && report->second.report.volume == VolumeState::unwritable)
            continue;
        const bool full = report != reports_.end() && report->second.report.lacks_room;
        if (fitness == Fitness::near_with_room && full) continue;
        if (fitness != Fitness::any && !is_near(voter)) continue;
        const std::tuple rank(!unready_.contains(voter), !full && is_near(voter),
                              !left_to_.contains(voter), *replica_.executed_by(voter));
        if (best && rank <= best_rank) continue;
        best = voter;
        best_rank = rank;
    }
    return best;
}

}  // namespace gavel::core
