#include "daemon/peers/under_way.h"

#include <algorithm>
#include <utility>

namespace gavel::daemon {
namespace {

using Duration = UnderWay::Time::duration;

// The time that the answer gets, where the cargo's own way took so long. Most answers are small,
// but wait for a disk. A forwarded command comes back whole, and its commit notice may wait behind
// another value.
Duration way_back(const Cargo& cargo, Duration way) {
    return std::min<Duration>(cargo.kind == Cargo::Kind::forward ? 2 * way : way,
                              UnderWay::way_back_max);
}

}  // namespace

void UnderWay::on_framed(std::vector<Cargo> cargoes, std::uint64_t end) {
    if (!cargoes.empty()) frames_.push_back({std::move(cargoes), end});
}

void UnderWay::on_arrived(std::uint64_t bytes, Time now) {
    for (; !frames_.empty() && frames_.front().end <= bytes; frames_.pop_front()) {
        for (const Cargo& cargo : frames_.front().cargoes) {
            coming_back_.push({now + way_back(cargo, now - queued_at_.at(cargo)), cargo});
        }
    }
    for (; !coming_back_.empty() && coming_back_.top().until <= now; coming_back_.pop())
        queued_at_.erase(coming_back_.top().cargo);
}

}  // namespace gavel::daemon
