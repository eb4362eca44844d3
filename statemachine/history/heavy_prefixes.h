#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/history/segments.h"

namespace gavel::statemachine {

// The prefixes that take the most of one budget of the change log, and that eviction therefore
// trims. They are patterns, as in HistoryGaps.
//
// The search descends byte by byte through a sample of the records. It leaves out each branch that
// is clearly less than half as heavy as its heaviest sibling, and ends where the sample is too thin
// to compare the branches. All branches of an even load are thus trimmed together, so its segments
// are dropped whole. The result depends only on the records, so all members agree on it.
class HeavyPrefixes {
public:
    // The segments must have some weight in the budget. One of their records is then heavy.
    HeavyPrefixes(std::span<const Segments::Stored> segments, LogBudget budget);

    std::size_t size() const { return prefixes_.size(); }
    // Returns the index of the prefix with which the pattern starts, if there is one.
    std::optional<std::size_t> find(std::string_view pattern) const;

private:
    struct Sample {
        std::string pattern{};
        std::uint64_t count{};
    };

    static std::vector<Sample> sample(std::span<const Segments::Stored> segments, LogBudget budget);
    void descend(std::span<const Sample> samples);

    std::vector<std::string> prefixes_;  // These are sorted, and none starts with another.
};

}  // namespace gavel::statemachine
