#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "statemachine/history/segments.h"
#include "statemachine/history/version_index.h"
#include "statemachine/limits.h"
#include "statemachine/retention/history_gaps.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Decides what the change log discards, removes it, and records the gaps that this leaves.
// docs/design.md explains the rules. Owned by ChangeLog.
class LogTrimmer {
public:
    LogTrimmer(const Limits& limits, Globals& globals, Gaps& gaps, Segments& segments,
               VersionIndex& index)
        : limits_(limits), globals_(globals), gaps_(gaps), segments_(segments), index_(index) {}

    // Discards the records of the oldest segment that have reached the age limit.
    void expire(Step& step);
    // These two evict from the heavy prefixes until a budget is within its limit.
    void limit_versions(Step& step);
    void limit_events(Step& step);
    // Evicts about shed_bytes() of versions, and some of the older events.
    void shed(Step& step);
    std::uint64_t shed_bytes() const { return limits_.version_bytes / 128 + 1; }
    // Discards all old values of a key that has records in the index.
    void erase(Step& step, std::string_view key);

private:
    // What discarded records leave uncovered, for the names that start with one prefix.
    struct Loss {
        GapSummary events{};
        GapSummary keys{};
    };

    std::size_t first_recent_segment() const;
    std::size_t first_segment_of_newest_versions() const;
    std::uint64_t older_event_weight() const;
    void evict(Step& step, LogBudget budget, std::uint64_t weight);
    void discard(std::size_t segment, const Segment::Entry& entry, std::string_view pattern,
                 Segment::Fate fate, Loss& loss);
    void record_gaps(Step& step, const Loss& loss);
    void finish(Step& step);

    const Limits& limits_;
    Globals& globals_;
    Gaps& gaps_;
    Segments& segments_;
    VersionIndex& index_;
    // No record expires before this time. It only saves expire() from decoding the oldest record.
    TimeMs next_expiry_{};
};

}  // namespace gavel::statemachine
