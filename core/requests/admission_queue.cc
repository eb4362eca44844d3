#include "core/requests/admission_queue.h"

#include <algorithm>
#include <utility>

namespace gavel::core {
namespace {

constexpr std::uint64_t cheap_window_ms = 1'000;
// More than ten cheap commands a second count as frequent.
constexpr std::uint64_t ms_per_cheap_command = 100;
constexpr std::uint64_t pause_ms_max = 200;
constexpr std::uint64_t busy_pause_factor = 3;

}  // namespace

void AdmissionQueue::on_cheap_command(paxos::Tick now) {
    cheap_active_until_ = now + cheap_window_ms;
    cheap_credit_until_ = std::min(std::max(cheap_credit_until_, now) + ms_per_cheap_command,
                                   now + 2 * cheap_window_ms);
}

AdmissionQueue::Refused AdmissionQueue::hold(std::uint64_t cost, Held held) {
    waiting_.push(cost, std::move(held));
    Refused refused;
    while (waiting_.weight() > limits_.waiting) refused.push_back(waiting_.take_last().item.ticket);
    return refused;
}

std::optional<AdmissionQueue::Held> AdmissionQueue::admit_next(paxos::Tick now) {
    const std::uint64_t budget = limits_.in_flight * (now < cheap_active_until_ ? 1 : 4);
    if (waiting_.empty()) return std::nullopt;
    // With a trickle of small commands, the cost in flight never reaches zero. A command of any
    // cost is therefore admitted while three quarters of the budget are free.
    if (cost_ > budget / 4 && cost_ + waiting_.first().weight > budget) return std::nullopt;
    auto [cost, held] = waiting_.take_first();
    cost_ += cost;
    in_flight_[held.ticket] = {cost, now,
                               static_cast<std::uint64_t>(held.submission.timeout.count()) / 4};
    held.submission.timeout -= held.waited(now);
    return std::move(held);
}

void AdmissionQueue::on_done(std::uint64_t ticket, paxos::Tick now) {
    const auto admitted = in_flight_.extract(ticket);
    if (admitted.empty()) return;
    if (now < cheap_active_until_) {
        done_.push_back(admitted.mapped());
    } else {
        cost_ -= admitted.mapped().cost;
    }
}

// While cheap commands are running, each expensive one is followed by a pause as long as it took.
// Its response needs only the journals of a majority, so the pause lets the slowest member, the
// log's tables and the states catch up. Frequent cheap commands would be hit by every disk stall,
// so the pause is longer then. It never exceeds a quarter of the request timeout.
void AdmissionQueue::tick(paxos::Tick now) {
    const std::uint64_t factor =
        cheap_credit_until_ > now + cheap_window_ms ? busy_pause_factor : 1;
    for (const Admitted& admitted : std::exchange(done_, {})) {
        const std::uint64_t pause = factor * std::min(now - admitted.since, pause_ms_max);
        paused_.emplace(now + std::min(pause, admitted.pause_max), admitted.cost);
    }
    for (; !paused_.empty() && paused_.begin()->first <= now; paused_.erase(paused_.begin())) {
        cost_ -= paused_.begin()->second;
    }
}

AdmissionQueue::Refused AdmissionQueue::expire(paxos::Tick now, bool all) {
    Refused refused;
    waiting_.erase_if([&](const Held& held) {
        const bool is_rejected = all || held.is_expired(now);
        if (is_rejected) refused.push_back(held.ticket);
        return is_rejected;
    });
    return refused;
}

}  // namespace gavel::core
