#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "statemachine/history/change_log.h"
#include "statemachine/history/history.h"
#include "statemachine/legacy/versions.h"
#include "statemachine/legacy/watch_history.h"

namespace gavel::statemachine::legacy {

// The history below level 9, which has one structure for watches and one for keys, with a row for
// each entry.
class Histories final : public History {
public:
    Histories(const Limits& limits, Gaps& gaps, const Keys& keys)
        : keys_(keys), watch_(limits, gaps.events), versions_(limits, gaps.keys) {}

    // Starts the log with all that is readable here, and erases the rows. The gaps stay.
    void move_to(Step& step, ChangeLog& log) const;

    void expire(Step& step) override { versions_.expire(step); }
    void on_replaced(Step& step, const Ptr<KeyValue>& value, bool is_deleted) override {
        versions_.note(step, value, is_deleted);
    }
    void add(Step& step, const std::vector<Event>& events) override;
    std::optional<std::size_t> erase(Step& step, std::string_view key) override;

    Revision watch_floor() const override { return watch_.floor(); }
    Revision watch_floor(const Selector& selector) const override {
        return watch_.floor(selector.subject, selector.is_prefix);
    }
    ChangePage changes_after(Revision after, Selectors selectors, PageSize size) const override;
    void visit_notable(Selectors selectors, const EventVisitor& visit) const override;

    Revision key_floor() const override { return versions_.floor(); }
    Revision key_floor(std::string_view name, bool is_prefix) const override {
        return versions_.floor(name, is_prefix);
    }
    bool has_versions(std::string_view key) const override {
        return versions_.find(key) != nullptr;
    }
    std::optional<KeyRecord> oldest_version(std::string_view key) const override;
    std::optional<KeyRecord> version_at(std::string_view key, Revision revision) const override;
    const DeletedKeys& deleted_keys() const override { return versions_.deleted(); }

    std::size_t version_count() const override { return versions_.size(); }
    std::uint64_t version_bytes() const override { return versions_.bytes(); }
    std::size_t slots_to_shed(std::uint64_t bytes, FormatLevel level) override;

    void load(Ptr<Change> change, RowMeasure measure) { watch_.load(std::move(change), measure); }
    void load(Ptr<PastVersion> version, RowMeasure measure) {
        versions_.load(std::move(version), measure);
    }
    // Returns false if no commands can have left this history.
    [[nodiscard]] bool finish_load(const Globals& globals);
    void append_rows(std::vector<Row>& rows) const override;
    void check_invariants() const override;

private:
    const Keys& keys_;
    WatchHistory watch_;
    Versions versions_;
};

}  // namespace gavel::statemachine::legacy
