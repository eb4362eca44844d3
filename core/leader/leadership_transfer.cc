#include "core/leader/leadership_transfer.h"

#include <algorithm>
#include <tuple>

#include "base/invariant.h"

namespace gavel::core {

using paxos::MemberId;
using Successor = LeadershipTransfer::Successor;

Successor LeadershipTransfer::request(std::uint64_t ticket, HandOverWish wish,
                                      std::uint64_t timeout_ms) {
    if (requests_.size() >= context_.config.limits.hand_overs) {
        turn_.answers.emplace_back(Turn::HandedOver{ticket, Failure{Failure::Kind::overloaded}});
        return std::nullopt;
    }
    requests_.push_back({.ticket = ticket,
                         .wish = wish,
                         .from = {wish.instead_of},
                         .deadline = context_.now + timeout_ms});
    return dispatch(requests_.back());
}

Successor LeadershipTransfer::dispatch(Request& open) {
    const MemberId leader = context_.replica.leader();
    if (!leader) return std::nullopt;
    if (!open.from) open.from = leader;
    const auto to = open.wish.to;
    if (leader.number == to || (to == 0 && leader != open.from)) return std::nullopt;
    open.last_sent = context_.now;
    const proto::HandOverAsk ask{to, open.wish.force};
    if (leader == context_.self()) return successor_for(ask);
    turn_.send(leader, ask);
    return std::nullopt;
}

Successor LeadershipTransfer::successor_for(const proto::HandOverAsk& ask) const {
    if (!context_.leads()) return std::nullopt;
    if (ask.to == 0) return best_successor(ask.force ? Fitness::any : Fitness::caught_up);
    if (ask.force || is_caught_up({ask.to})) return MemberId{ask.to};
    return std::nullopt;
}

// This member stops in any case, and a successor that is far behind is better than none.
Successor LeadershipTransfer::on_shutdown() {
    return context_.leads() ? leave_to(best_successor(Fitness::any)) : std::nullopt;
}

Successor LeadershipTransfer::leave_to(Successor successor) {
    if (successor) {
        attempted_at_ = context_.now;
        asked_.insert(*successor);
    }
    return successor;
}

// Logs fill at the same rate, and disks are similarly slow. If no member has space, another leader
// would be no better. One that is far behind would first catch up, while the cluster has no leader.
Successor LeadershipTransfer::yield() {
    if (!context_.leads() || since_last_attempt() <= yield_every_ms) return std::nullopt;
    attempted_at_ = context_.now;
    // Unlike a leader that cannot write, one that is short of space can still delete and release.
    const bool cannot_write = context_.health.volume == VolumeState::unwritable;
    return best_successor(cannot_write ? Fitness::caught_up : Fitness::caught_up_with_space);
}

std::vector<MemberId> LeadershipTransfer::retry() {
    constexpr std::uint64_t retry_ms = 500;
    std::vector<MemberId> successors;
    for (Request& open : requests_) {
        if (context_.now - open.last_sent < retry_ms && open.from) continue;
        if (const Successor successor = dispatch(open)) successors.push_back(*successor);
    }
    if (context_.health.shutting_down && context_.leads() && since_last_attempt() >= retry_ms) {
        // Members that are all stopping would otherwise pass leadership around.
        const Successor best = best_successor(Fitness::any);
        if (best && peers_.is_ready(*best)) successors.push_back(*leave_to(best));
    }
    return successors;
}

void LeadershipTransfer::respond_to_completed() {
    const MemberId leader = context_.replica.leader();
    if (requests_.empty() || !context_.hears_leader()) return;
    if (leader == context_.self() && !context_.term.is_established()) return;
    std::erase_if(requests_, [&](const Request& open) {
        const bool done =
            open.wish.to != 0 ? leader.number == open.wish.to : open.from && leader != open.from;
        if (!done) return false;
        turn_.answers.emplace_back(
            Turn::HandedOver{open.ticket, Led{leader.number, context_.replica.ballot().number()}});
        return true;
    });
}

void LeadershipTransfer::expire(const Expiry& expiry) {
    std::erase_if(requests_, [&](const Request& open) {
        if (!expiry.is_past(open.deadline)) return false;
        turn_.answers.emplace_back(Turn::HandedOver{open.ticket, expiry.unconfirmed()});
        return true;
    });
}

// A member that is behind would depose this leader and only then catch up. That includes the member
// that requests the transfer.
bool LeadershipTransfer::is_caught_up(MemberId member) const {
    if (peers_.needs_snapshot(member)) return false;
    const auto executed = context_.replica.executed_by(member);
    return executed &&
           context_.revisions.commands_between(*executed, context_.replica.chosen_prefix()) <=
               context_.config.limits.successor_lag;
}

// Only voters that are in touch qualify, because the progress of a dead member is still remembered.
Successor LeadershipTransfer::best_successor(Fitness fitness) const {
    Successor best;
    std::tuple<bool, bool, bool, paxos::Slot> best_rank;
    for (const MemberId voter : context_.governing().voters) {
        const auto executed = context_.replica.executed_by(voter);
        if (voter == context_.self() || !executed || !peers_.is_in_touch(voter)) continue;
        const auto* last = peers_.report_of(voter);
        if (last != nullptr && last->report.volume == VolumeState::unwritable) continue;
        const bool full = last != nullptr && last->report.lacks_room;
        if (fitness == Fitness::caught_up_with_space && full) continue;
        if (fitness != Fitness::any && !is_caught_up(voter)) continue;
        const std::tuple rank(peers_.is_ready(voter), !full && is_caught_up(voter),
                              !asked_.contains(voter), *executed);
        if (best && rank <= best_rank) continue;
        best = voter;
        best_rank = rank;
    }
    return best;
}

std::uint64_t LeadershipTransfer::since_last_attempt() const {
    return context_.now - std::max(attempted_at_, context_.term.began_at());
}

void LeadershipTransfer::check_invariants() const {
    invariant(requests_.size() <= context_.config.limits.hand_overs,
              "wishes to hand over are bounded");
}

}  // namespace gavel::core
