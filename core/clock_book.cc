#include "core/clock_book.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

namespace gavel::core {

using paxos::MemberId;
using statemachine::DurationMs;
using statemachine::TimeMs;

namespace {

TimeMs nearest_to(TimeMs time, std::span<const TimeMs> clocks) {
    return std::ranges::min(clocks, {}, [time](TimeMs clock) { return std::abs(clock - time); });
}

}  // namespace

ClockBook::ClockBook(MemberId self, paxos::Tick now, TimeMs wall)
    : self_(self), at_(now), time_(wall) {}

void ClockBook::tick(paxos::Tick now, TimeMs wall, std::span<const MemberId> voters,
                     TimeMs logged) {
    time_ += static_cast<DurationMs>(now - at_);
    at_ = now;
    const auto monotonic = static_cast<DurationMs>(now - paxos::Tick{});
    told_[self_] = wall;
    for (const auto& [member, clock] : told_) offsets_[member] = {clock - monotonic, now};
    told_.clear();
    std::erase_if(offsets_, [now](const auto& one) { return now - one.second.at > valid_ms; });

    std::vector<TimeMs> clocks;
    for (const MemberId voter : voters) {
        const auto offset = offsets_.find(voter);
        if (offset != offsets_.end()) clocks.push_back(monotonic + offset->second.from_monotonic);
    }
    const std::size_t majority = voters.size() / 2 + 1;
    if (clocks.size() >= majority) {
        std::ranges::sort(clocks);
        const std::size_t outvoted = clocks.size() - majority;
        // A newcomer's state has no date yet, and its first choice is made anew when it has one.
        const TimeMs so_far = rests_on_the_log_ ? time_ : logged != 0 ? logged : wall;
        time_ = nearest_to(so_far, std::span(clocks).first(majority).subspan(outvoted));
        rests_on_the_log_ = logged != 0;
        is_agreed_ = true;
    } else if (!is_agreed_ && logged != 0) {
        // Nobody confirms a jump, so only one towards the log passes for a correction.
        time_ = nearest_to(logged, std::vector{time_, wall});
    }
    if (std::abs(wall - time_) <= near_ms) time_ = wall;
}

}  // namespace gavel::core
