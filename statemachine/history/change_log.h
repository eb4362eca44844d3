#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/history/change_reader.h"
#include "statemachine/history/history.h"
#include "statemachine/history/log_trimmer.h"
#include "statemachine/history/segments.h"
#include "statemachine/history/version_index.h"

namespace gavel::statemachine {

// The history from level 9 on: one log of all events, in which the record of a key holds the value
// that it replaced. A command only appends to it. docs/design.md explains the design.
class ChangeLog final : public History {
public:
    ChangeLog(const Limits& limits, Globals& globals, Gaps& gaps, const Keys& keys)
        : limits_(limits), globals_(globals), gaps_(gaps), keys_(keys) {}

    // The log is in use once the history of the earlier levels has been moved into it.
    bool is_in_use() const { return globals_.next_segment != 0; }
    // The upgrade starts the log, and appends the records of the earlier history in order.
    void start() { globals_.next_segment = 1; }
    void append(Step& step, const LogRecord& record);

    void prefetch(std::span<const std::string_view> keys) const { index_.prefetch(keys); }

    // These two serve the queries of prefix_log.h and time_search.h.
    const Segments& segments() const { return segments_; }
    Ptr<KeyValue> value_written_by(const LogRecord& put) const {
        return reader_.value_written_by(put);
    }

    void expire(Step& step) override;
    void on_replaced(Step& step, const Ptr<KeyValue>& value, bool is_deleted) override;
    void add(Step& step, const std::vector<Event>& events) override;
    std::optional<std::size_t> erase(Step& step, std::string_view key) override;

    Revision watch_floor() const override { return globals_.history_floor; }
    Revision watch_floor(const Selector& selector) const override;
    ChangePage changes_after(Revision after, Selectors selectors, PageSize size) const override;
    void visit_notable(Selectors selectors, const EventVisitor& visit) const override;

    Revision key_floor() const override { return globals_.versions_floor; }
    Revision key_floor(std::string_view name, bool is_prefix) const override;
    bool has_versions(std::string_view key) const override { return !index_.find(key).empty(); }
    std::optional<KeyRecord> oldest_version(std::string_view key) const override;
    std::optional<KeyRecord> version_at(std::string_view key, Revision revision) const override;
    const DeletedKeys& deleted_keys() const override { return index_.deleted_keys(); }

    std::size_t version_count() const override { return segments_.version_count(); }
    std::uint64_t version_bytes() const override { return segments_.weight(LogBudget::versions); }
    std::size_t slots_to_shed(std::uint64_t bytes, FormatLevel level) override;

    void load(Ptr<LogSegment> row, RowMeasure measure) { segments_.load(std::move(row), measure); }
    // Returns false if no commands can have left this log.
    [[nodiscard]] bool finish_load();
    // Returns the bytes of memory that the rows do not account for.
    std::uint64_t unmeasured_bytes() const { return segments_.unmeasured_bytes(); }
    void append_rows(std::vector<Row>& rows) const override { segments_.append_rows(rows); }
    void check_invariants() const override;

private:
    void add_to_index(const LogRecord& record);
    std::span<const LogPosition> versions_of(std::string_view key) const;
    Revision floor_of_all_subjects() const;
    void check_history_of(std::string_view key) const;

    const Limits& limits_;
    Globals& globals_;
    Gaps& gaps_;
    const Keys& keys_;
    Segments segments_{limits_, globals_};
    VersionIndex index_;
    LogTrimmer trimmer_{limits_, globals_, gaps_, segments_, index_};
    mutable ChangeReader reader_{segments_, index_, keys_};
    std::uint64_t next_segment_before_{};  // This is from the start of the running command.
    // The values that the running command has replaced, each with the index of its event.
    std::vector<std::pair<std::size_t, Ptr<KeyValue>>> replaced_;
};

}  // namespace gavel::statemachine
