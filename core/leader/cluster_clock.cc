#include "core/leader/cluster_clock.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "statemachine/clocks.h"

namespace gavel::core {

using paxos::MemberId;
using statemachine::DurationMs;
using statemachine::TimeMs;

namespace {

TimeMs nearest_to(TimeMs time, std::span<const TimeMs> clocks) {
    return std::ranges::min(clocks, {}, [time](TimeMs clock) { return std::abs(clock - time); });
}

}  // namespace

ClusterClock::ClusterClock(MemberId self, paxos::Tick now, TimeMs wall)
    : self_(self), ticked_at_(now), time_(wall), last_confirmed_(wall) {}

void ClusterClock::tick(paxos::Tick now, TimeMs wall, std::span<const MemberId> voters,
                        TimeMs logged) {
    time_ += static_cast<DurationMs>(now - ticked_at_);
    last_confirmed_ += static_cast<DurationMs>(now - ticked_at_);
    ticked_at_ = now;
    wall_ = wall;
    const auto monotonic = static_cast<DurationMs>(now - paxos::Tick{});
    reported_[self_] = wall;
    for (const auto& [member, clock] : reported_) offsets_[member] = {clock - monotonic, now};
    reported_.clear();
    std::erase_if(offsets_,
                  [now](const auto& one) { return now - one.second.at > report_lifetime_ms; });

    credible_.clear();
    for (const MemberId voter : voters) {
        const auto offset = offsets_.find(voter);
        if (offset != offsets_.end())
            credible_.push_back(monotonic + offset->second.from_monotonic);
    }
    const auto majority = std::ssize(voters) / 2 + 1;
    const auto outvoted = std::ssize(credible_) - majority;
    if (outvoted < 0) {
        credible_.clear();
        // No majority can confirm a jump of the local clock, so only a jump towards the logged time
        // counts as a correction.
        return set_time(is_agreed_ || logged == 0 ? time_
                                                  : nearest_to(logged, std::array{time_, wall}));
    }
    std::ranges::sort(credible_);
    credible_.erase(credible_.begin() + majority, credible_.end());
    credible_.erase(credible_.begin(), credible_.begin() + outvoted);
    is_agreed_ = true;
    // The state of a joining member has no time yet.
    set_time(nearest_to(logged == 0 ? wall : last_confirmed_, credible_));
    follow(logged);
    if (outvoted + majority == std::ssize(voters)) last_confirmed_ = time_;
}

void ClusterClock::follow(TimeMs logged) {
    if (credible_.empty() || logged == logged_) return;
    logged_ = logged;
    set_time(nearest_to(logged, credible_));
    last_confirmed_ = logged;
}

bool ClusterClock::is_in_doubt() const {
    return !credible_.empty() &&
           credible_.back() - credible_.front() >= statemachine::step_back_ms_min;
}

void ClusterClock::set_time(TimeMs time) {
    time_ = std::abs(wall_ - time) <= tolerance_ms ? wall_ : time;
}

}  // namespace gavel::core
