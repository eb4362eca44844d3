#include "core/requests/admission_queue.h"

#include <algorithm>
#include <utility>

namespace gavel::core {
namespace {

constexpr std::uint64_t company_ms = 1'000;
constexpr std::uint64_t ms_per_light = 100;  // More than ten a second are many.
constexpr std::uint64_t rest_ms_max = 200;
constexpr std::uint64_t rests_beside_many = 3;

}  // namespace

void AdmissionQueue::on_cheap_command(paxos::Tick now) {
    has_company_until_ = now + company_ms;
    light_until_ = std::min(std::max(light_until_, now) + ms_per_light, now + 2 * company_ms);
}

AdmissionQueue::Refused AdmissionQueue::hold(std::uint64_t cost, Held held) {
    waiting_.push(cost, std::move(held));
    Refused refused;
    while (waiting_.weight() > limits_.waiting) refused.push_back(waiting_.take_last().item.ticket);
    return refused;
}

std::optional<AdmissionQueue::Held> AdmissionQueue::admit_next(paxos::Tick now) {
    const std::uint64_t room = limits_.under_way * (now < has_company_until_ ? 1 : 4);
    if (waiting_.empty()) return std::nullopt;
    // A trickle of commands keeps the room from ever being empty. So a command of any cost goes
    // while three quarters are free.
    if (cost_ > room / 4 && cost_ + waiting_.first().weight > room) return std::nullopt;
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
    if (now < has_company_until_) {
        done_.push_back(admitted.mapped());
    } else {
        cost_ -= admitted.mapped().cost;
    }
}

// Beside light commands each heavy one is followed by a rest as long as it took. Its answer needs
// only the journals of a majority: the slowest member, the log's tables and the states catch up
// meanwhile. Many light commands would meet every stall of a disk, so the disks get more time then.
// A pause never exceeds a quarter of the request timeout.
void AdmissionQueue::tick(paxos::Tick now) {
    const std::uint64_t rests = light_until_ > now + company_ms ? rests_beside_many : 1;
    for (const Admitted& admitted : std::exchange(done_, {})) {
        const std::uint64_t rest = rests * std::min(now - admitted.since, rest_ms_max);
        resting_.emplace(now + std::min(rest, admitted.rest_max), admitted.cost);
    }
    for (; !resting_.empty() && resting_.begin()->first <= now; resting_.erase(resting_.begin())) {
        cost_ -= resting_.begin()->second;
    }
}

AdmissionQueue::Refused AdmissionQueue::expire(paxos::Tick now, bool all) {
    Refused refused;
    waiting_.erase_if([&](const Held& held) {
        const bool goes = all || held.is_over(now);
        if (goes) refused.push_back(held.ticket);
        return goes;
    });
    return refused;
}

}  // namespace gavel::core
