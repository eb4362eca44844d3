#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/retention/fair_share.h"
#include "statemachine/step.h"
#include "statemachine/subject.h"

namespace gavel::statemachine {

// Returns the pattern that matches only this name. It starts with the name's category, as FairShare
// defines it, and ends with a zero byte. Every other pattern is a prefix of such patterns.
std::string exact_pattern(const Subject& subject);
// Does the same without an allocation.
void write_exact_pattern(const Subject& subject, std::string& pattern);

// Collects several discarded entries into one gap, whose pattern is their common prefix.
struct GapSummary {
    std::optional<std::string> pattern{};
    Revision through{};

    void add(std::string_view discarded, Revision revision);
};

// Records for which names a history has discarded entries, so that it stays usable for all other
// names. When there are too many gaps, neighbours are merged where they are densest. A gap may
// therefore cover more names and revisions than were discarded, but never fewer.
class HistoryGaps {
public:
    HistoryGaps(HistoryGap::Kind kind, std::size_t limit) : kind_(kind), limit_(limit) {}

    // Until this is called, the owner's single floor applies to all names. Later calls do nothing.
    void start(Step& step, Revision floor);
    bool has_started() const { return !gaps_.empty(); }

    void record(Step& step, const std::string& pattern, Revision through);
    void record(Step& step, const GapSummary& summary);

    // Returns the revision above which nothing that matches the pattern was discarded.
    Revision floor(std::string_view pattern) const;

    // The same for the subject's name, or for all names that start with it.
    Revision floor(const Subject& subject, bool is_prefix) const;

    // Returns the floor that applies to all names. Call it only after start().
    Revision lowest_floor() const { return gaps_.begin()->second.gap->through; }

    void load(Ptr<HistoryGap> gap, RowMeasure measure);
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants(Revision overall_floor) const;

private:
    struct Stored {
        Ptr<HistoryGap> gap{};
        RowMeasure measure{};
    };
    // At most this many gaps are merged at once, unless they differ in their next byte.
    static constexpr std::uint64_t merged_at_once = 16;

    std::optional<Revision> highest_covering(std::string_view pattern) const;
    void put(Step& step, const std::string& pattern, Revision through);
    void merge_densest(Step& step);

    HistoryGap::Kind kind_;
    std::size_t limit_;
    std::map<std::string, Stored, std::less<>> gaps_;
    FairShare density_{merged_at_once};  // Each gap has a weight of 1.
};

// The events that watches can no longer see, and the deletions that reads can no longer see.
struct Gaps {
    explicit Gaps(std::size_t limit)
        : events(HistoryGap::Kind::watch_history, limit),
          keys(HistoryGap::Kind::key_history, limit) {}

    HistoryGaps events;
    HistoryGaps keys;
};

}  // namespace gavel::statemachine
