#include "core/requests/abandoned_waits.h"

#include <algorithm>
#include <cstdint>

namespace gavel::core {
namespace {

constexpr std::uint64_t look_every_ms = 200;
constexpr std::uint64_t pause_ms = 1'000;
constexpr std::uint64_t again_ms = 1'000;
// A proxy that dies takes thousands of requests along, and clients need their share of the log.
constexpr std::size_t at_once_max = 256;

}  // namespace

void AbandonedWaits::track(const statemachine::Ptr<statemachine::Waiter>& waiter) {
    if (waiter->leave_after == 0) return forget(waiter->place);
    places_[waiter->place] = {.waiter = waiter};
}

void AbandonedWaits::on_request(statemachine::Revision place) {
    const auto found = places_.find(place);
    if (found != places_.end()) found->second.unasked_since.reset();
}

void AbandonedWaits::on_dropped(std::uint64_t ticket, paxos::Tick now) {
    if (unexecuted_.erase(ticket) > 0) looking_since_ = now;
}

std::vector<statemachine::LeaveQueue> AbandonedWaits::due(paxos::Tick now, const Unasked& unasked) {
    std::vector<statemachine::LeaveQueue> commands;
    if (places_.empty() || now - looked_at_ < look_every_ms) return commands;
    if (now - looked_at_ > pause_ms) looking_since_ = now;
    looked_at_ = now;
    paxos::Tick executed_until = now;
    for (const auto& [ticket, arrival] : unexecuted_)
        executed_until = std::min(executed_until, arrival);
    for (auto& [number, place] : places_) {
        const statemachine::Waiter& waiter = *place.waiter;
        const auto since = unasked(waiter);
        if (!since || !place.unasked_since) place.unasked_since = since;
        const bool is_due = place.unasked_since && now >= place.quiet_until &&
                            executed_until >= std::max(*place.unasked_since, looking_since_) +
                                                  static_cast<std::uint64_t>(waiter.leave_after);
        if (!is_due || commands.size() == at_once_max) continue;
        place.quiet_until = now + again_ms;
        commands.push_back({waiter.lock, waiter.session, waiter.attempt, waiter.member});
    }
    return commands;
}

}  // namespace gavel::core
