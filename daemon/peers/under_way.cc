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
        const std::vector<Cargo>& cargoes = frames_.front().cargoes;
        const auto until = [&](const Cargo& cargo) {
            return now + way_back(cargo, now - queued_at_.at(cargo));
        };
        for (auto first = cargoes.begin(); first != cargoes.end();) {
            const Time shared = until(*first);
            const auto end = std::find_if(first + 1, cargoes.end(),
                                          [&](const Cargo& next) { return until(next) != shared; });
            coming_back_.push({shared, {first, end}});
            first = end;
        }
    }
    for (; !coming_back_.empty() && coming_back_.top().until <= now; coming_back_.pop()) {
        for (const Cargo& cargo : coming_back_.top().cargoes) queued_at_.erase(cargo);
    }
}

}  // namespace gavel::daemon
