#include "core/requests/abandoned_waits.h"

#include <algorithm>
#include <cstdint>

namespace gavel::core {
namespace {

constexpr std::uint64_t check_interval_ms = 200;
constexpr std::uint64_t pause_ms = 1'000;
constexpr std::uint64_t retry_interval_ms = 1'000;
// A failed proxy abandons thousands of waits at once, and other clients need their share of the
// log.
constexpr std::size_t leaves_per_check_max = 256;

}  // namespace

void AbandonedWaits::track(const statemachine::Ptr<statemachine::Waiter>& waiter) {
    if (waiter->leave_after == 0) return forget(waiter->place);
    places_[waiter->place] = {.waiter = waiter};
}

void AbandonedWaits::on_request(statemachine::Revision place) {
    const auto found = places_.find(place);
    if (found != places_.end()) found->second.absent_since.reset();
}

void AbandonedWaits::on_dropped(std::uint64_t ticket, paxos::Tick now) {
    if (unexecuted_.erase(ticket) > 0) observing_since_ = now;
}

std::vector<statemachine::LeaveQueue> AbandonedWaits::due(paxos::Tick now,
                                                          const AbsentSince& absent_since) {
    std::vector<statemachine::LeaveQueue> commands;
    if (places_.empty() || now - checked_at_ < check_interval_ms) return commands;
    if (now - checked_at_ > pause_ms) observing_since_ = now;
    checked_at_ = now;
    paxos::Tick executed_until = now;
    for (const auto& [ticket, arrival] : unexecuted_)
        executed_until = std::min(executed_until, arrival);
    for (auto& [number, place] : places_) {
        const statemachine::Waiter& waiter = *place.waiter;
        const auto since = absent_since(waiter);
        if (!since || !place.absent_since) place.absent_since = since;
        const bool is_due = place.absent_since && now >= place.retry_at &&
                            executed_until >= std::max(*place.absent_since, observing_since_) +
                                                  static_cast<std::uint64_t>(waiter.leave_after);
        if (!is_due || commands.size() == leaves_per_check_max) continue;
        place.retry_at = now + retry_interval_ms;
        commands.push_back({waiter.lock, waiter.session, waiter.attempt, waiter.member});
    }
    return commands;
}

}  // namespace gavel::core
