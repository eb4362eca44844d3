#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/history/changes.h"
#include "statemachine/history/log_record.h"

namespace gavel::statemachine {

// The limit that a record of the change log counts against.
enum class LogBudget : std::uint8_t {
    versions,  // It holds one of its key's latest old values.
    events
};

// A run of encoded records, with an index that exists only in memory. It does not own the bytes.
class Segment {
public:
    // What the next rewrite does with a record.
    enum class Fate : std::uint8_t { keep, drop_value, drop };

    struct Entry {
        Revision revision{};
        std::uint32_t index{};
        std::uint32_t offset{};
        std::uint32_t size{};
        Subject::Kind kind{};
        LogBudget budget{};
        Fate fate{};
        bool is_in_key_history : 1 {};
        bool is_notable : 1 {};  // It is listed, and is not a routine lock event.

        LogPosition position() const { return {revision, index}; }
        // Includes the indexes. These are not sizeofs, because all members must evict alike.
        std::uint64_t weight() const { return size + (is_in_key_history ? 160 : 32); }
    };
    static Entry entry_for(const LogRecord& record, std::size_t size);

    // Indexes the record that follows the last one.
    void add(Entry entry);
    // The bytes have moved or grown.
    void set_bytes(std::string_view bytes) { bytes_ = bytes; }
    // Call this when the segment is complete, and has its bytes.
    void seal();
    void move_to_events_budget(Entry& entry);

    std::span<const Entry> entries() const { return entries_; }
    std::span<Entry> entries() { return entries_; }
    bool empty() const { return entries_.empty(); }
    LogPosition last_position() const { return last_position_; }
    std::string_view bytes() const { return bytes_; }
    std::string_view bytes_of(const Entry& entry) const {
        return bytes_.substr(entry.offset, entry.size);
    }
    Subject subject_of(const Entry& entry) const;
    LogRecord record_of(const Entry& entry) const;

    std::uint64_t weight(LogBudget budget) const { return weights_[std::to_underlying(budget)]; }
    std::uint64_t weight() const { return weights_[0] + weights_[1]; }
    std::size_t version_count() const { return version_count_; }
    std::size_t revision_count() const { return revision_count_; }
    bool has_notable() const { return has_notable_; }

    // Times may go back, so these need not belong to the first and the last record. Records without
    // a time do not count.
    struct TimeSpan {
        TimeMs earliest = std::numeric_limits<TimeMs>::max();
        TimeMs latest = std::numeric_limits<TimeMs>::min();
    };
    TimeSpan time_span() const { return is_sealed_ ? time_span_ : measure_time_span(); }
    TimeMs time_of(const Entry& entry) const { return time_in(bytes_of(entry)); }

    // Returns the entries above the revision that a selector matches, in order. It adds about the
    // number of its searches to `effort`.
    std::vector<const Entry*> select(Revision after, Selectors selectors,
                                     std::size_t& effort) const;

private:
    TimeSpan measure_time_span() const;
    void sort_by_subject(std::size_t& effort) const;

    std::string_view bytes_{};
    std::vector<Entry> entries_;
    LogPosition last_position_{};  // This saves a search of the log one cache miss at each step.
    std::array<std::uint64_t, 2> weights_{};
    std::size_t version_count_{};
    std::size_t revision_count_{};
    bool has_notable_{};
    // In a sealed segment, these entries have the lowest and the highest subject.
    bool is_sealed_{};
    std::uint32_t lowest_{};
    std::uint32_t highest_{};
    TimeSpan time_span_{};
    // Watches build this when they need it, so it adds no cost to writes.
    mutable std::vector<std::uint32_t> by_subject_;
};

}  // namespace gavel::statemachine
