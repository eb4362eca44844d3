#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/history/segment.h"
#include "statemachine/limits.h"
#include "statemachine/rows/rows.h"

namespace gavel::statemachine {

// Stores the records of the change log in order. A sealed segment is one row, which is hashed once.
// The last segment is open, and its bytes are part of the globals.
class Segments {
public:
    struct Stored : Segment {
        Ptr<LogSegment> row{};  // This is null in the open segment.
        RowMeasure measure{};
        bool is_marked{};  // The next rewrite changes one of its records.
    };

    Segments(const Limits& limits, Globals& globals) : limits_(limits), globals_(globals) {}

    void append(Rows& rows, const LogRecord& record);
    void move_to_events_budget(LogPosition position);

    // Sets the fate of a record, unless it is going to be dropped. `segment` is an index into
    // all().
    void mark(std::size_t segment, const Segment::Entry& entry, Segment::Fate fate);
    // Applies the marks, and merges neighbours that have become small.
    void rewrite(Rows& rows);

    // The last one is the open segment, which alone may be empty.
    std::span<const Stored> all() const { return segments_; }
    // Returns the index of the first segment with a record at or above the position. That is the
    // open segment if there is none.
    std::size_t first_reaching(LogPosition position) const;
    // Returns the index of the segment, and the entry. The record must be in the log.
    std::pair<std::size_t, const Segment::Entry*> find(LogPosition position) const;
    LogRecord record_at(LogPosition position) const;
    std::uint64_t weight(LogBudget budget) const { return weights_[std::to_underlying(budget)]; }
    std::size_t version_count() const { return version_count_; }
    // Returns the bytes of memory that the rows do not account for.
    std::uint64_t unmeasured_bytes() const { return index_bytes_ + globals_.open_segment.size(); }

    void load(Ptr<LogSegment> row, RowMeasure measure);
    // Returns false if a segment is invalid or the records are out of order.
    [[nodiscard]] bool finish_load();
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    class Rewriter;

    Segment::Entry& writable(std::size_t segment, const Segment::Entry& entry);
    bool fits(std::size_t used, std::size_t more) const {
        return used + more <= limits_.segment_bytes;
    }
    void seal(Rows& rows);
    void count(const Segment::Entry& entry);
    void count_again();

    const Limits& limits_;
    Globals& globals_;
    std::vector<Stored> segments_ = std::vector<Stored>(1);
    std::string buffer_;
    bool is_corrupt_{};

    std::array<std::uint64_t, 2> weights_{};
    std::size_t version_count_{};
    std::uint64_t index_bytes_{};
};

}  // namespace gavel::statemachine
