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

void Sluice::on_light(paxos::Tick now) {
    has_company_until_ = now + company_ms;
    light_until_ = std::min(std::max(light_until_, now) + ms_per_light, now + 2 * company_ms);
}

Sluice::Refused Sluice::hold(std::uint64_t weight, Held held) {
    waiting_.push(weight, std::move(held));
    Refused refused;
    while (waiting_.weight() > limits_.waiting) refused.push_back(waiting_.take_last().item.ticket);
    return refused;
}

std::optional<Sluice::Held> Sluice::let_go(paxos::Tick now) {
    const std::uint64_t room = limits_.under_way * (now < has_company_until_ ? 1 : 4);
    if (waiting_.empty()) return std::nullopt;
    // A trickle of commands keeps the room from ever being empty. So a command of any weight goes
    // while three quarters are free.
    if (weight_ > room / 4 && weight_ + waiting_.first().weight > room) return std::nullopt;
    auto [weight, held] = waiting_.take_first();
    weight_ += weight;
    under_way_[held.ticket] = {weight, now,
                               static_cast<std::uint64_t>(held.submission.timeout.count()) / 4};
    held.submission.timeout -= held.waited(now);
    return std::move(held);
}

void Sluice::on_done(std::uint64_t ticket, paxos::Tick now) {
    const auto passage = under_way_.extract(ticket);
    if (passage.empty()) return;
    if (now < has_company_until_) {
        done_.push_back(passage.mapped());
    } else {
        weight_ -= passage.mapped().weight;
    }
}

// Beside light commands each heavy one is followed by a rest as long as it took. Its answer needs
// only the journals of a majority: the slowest member, the log's tables and the states catch up
// meanwhile. Many light commands would meet every stall of a disk, so the disks get more time then.
// A pause never exceeds a quarter of the request timeout.
void Sluice::tick(paxos::Tick now) {
    const std::uint64_t rests = light_until_ > now + company_ms ? rests_beside_many : 1;
    for (const Passage& passage : std::exchange(done_, {})) {
        const std::uint64_t rest = rests * std::min(now - passage.since, rest_ms_max);
        resting_.emplace(now + std::min(rest, passage.rest_max), passage.weight);
    }
    for (; !resting_.empty() && resting_.begin()->first <= now; resting_.erase(resting_.begin())) {
        weight_ -= resting_.begin()->second;
    }
}

Sluice::Refused Sluice::expire(paxos::Tick now, bool all) {
    Refused refused;
    waiting_.erase_if([&](const Held& held) {
        const bool goes = all || held.is_over(now);
        if (goes) refused.push_back(held.ticket);
        return goes;
    });
    return refused;
}

}  // namespace gavel::core
