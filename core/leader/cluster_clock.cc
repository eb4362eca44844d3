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
    : self_(self), at_(now), time_(wall), last_sure_(wall) {}

void ClusterClock::tick(paxos::Tick now, TimeMs wall, std::span<const MemberId> voters,
                        TimeMs logged) {
    time_ += static_cast<DurationMs>(now - at_);
    last_sure_ += static_cast<DurationMs>(now - at_);
    at_ = now;
    wall_ = wall;
    const auto monotonic = static_cast<DurationMs>(now - paxos::Tick{});
    reported_[self_] = wall;
    for (const auto& [member, clock] : reported_) offsets_[member] = {clock - monotonic, now};
    reported_.clear();
    std::erase_if(offsets_, [now](const auto& one) { return now - one.second.at > valid_ms; });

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
        // Nobody confirms a jump, so only one towards the log passes for a correction.
        return take(is_agreed_ || logged == 0 ? time_
                                              : nearest_to(logged, std::array{time_, wall}));
    }
    std::ranges::sort(credible_);
    credible_.erase(credible_.begin() + majority, credible_.end());
    credible_.erase(credible_.begin(), credible_.begin() + outvoted);
    is_agreed_ = true;
    // A newcomer's state has no date yet.
    take(nearest_to(logged == 0 ? wall : last_sure_, credible_));
    follow(logged);
    if (outvoted + majority == std::ssize(voters)) last_sure_ = time_;
}

void ClusterClock::follow(TimeMs logged) {
    if (credible_.empty() || logged == logged_) return;
    logged_ = logged;
    take(nearest_to(logged, credible_));
    last_sure_ = logged;
}

bool ClusterClock::is_in_doubt() const {
    return !credible_.empty() &&
           credible_.back() - credible_.front() >= statemachine::step_back_ms_min;
}

void ClusterClock::take(TimeMs time) { time_ = std::abs(wall_ - time) <= near_ms ? wall_ : time; }

}  // namespace gavel::core
