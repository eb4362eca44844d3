#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/history/changes.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// What the state remembers of its changes: events for watches that resume, and the old values and
// deletions of keys. ChangeLog implements it from level 9 on, and legacy::Histories below that.
//
// A key's versions are discarded only from the oldest on, so the oldest one that is left shows from
// when on the key is known. The key floor covers the keys of which nothing is left.
class History {
public:
    History() = default;
    History(const History&) = delete;
    History& operator=(const History&) = delete;
    virtual ~History() = default;

    // ---- A command calls these in this order ----

    virtual void expire(Step& step) = 0;
    // The command replaces or deletes this value. It changes each key at most once, and its next
    // event is the one for this change.
    virtual void on_replaced(Step& step, const Ptr<KeyValue>& value, bool is_deleted) = 0;
    // Stores the command's events, and enforces the limits.
    virtual void add(Step& step, const std::vector<Event>& events) = 0;

    // Removes every value of the key except the present one. Returns how many versions those were,
    // or nothing if the history has no trace of the key.
    virtual std::optional<std::size_t> erase(Step& step, std::string_view key) = 0;

    // ---- Watches ----

    // Every change above this revision is retained.
    virtual Revision watch_floor() const = 0;
    // The same for the changes that the selector matches. It is never above watch_floor().
    virtual Revision watch_floor(const Selector& selector) const = 0;
    // Returns the next changes that have a selected event. It may return other changes, too.
    virtual ChangePage changes_after(Revision after, Selectors selectors, PageSize size) const = 0;
    // Visits the selected events that are not routine, newest first, until `visit` returns false.
    // It may visit events that are not selected, too.
    virtual void visit_notable(Selectors selectors, const EventVisitor& visit) const = 0;

    // ---- Keys ----

    // From this revision on, a key without versions was absent or had its present value.
    virtual Revision key_floor() const = 0;
    virtual Revision key_floor(std::string_view name, bool is_prefix) const = 0;
    virtual bool has_versions(std::string_view key) const = 0;
    virtual std::optional<KeyRecord> oldest_version(std::string_view key) const = 0;
    // Returns the latest old value or deletion that is not above the revision.
    virtual std::optional<KeyRecord> version_at(std::string_view key, Revision revision) const = 0;
    // Maps each key whose latest version is a deletion to the revision of that.
    virtual const DeletedKeys& deleted_keys() const = 0;

    virtual std::size_t version_count() const = 0;
    virtual std::uint64_t version_bytes() const = 0;
    // Estimates how many slots with Entry::spares_room it takes to free so many of version_bytes().
    virtual std::size_t slots_to_shed(std::uint64_t bytes, FormatLevel level) = 0;

    virtual void append_rows(std::vector<Row>& rows) const = 0;
    virtual void check_invariants() const = 0;
};

// Takes the events out of the step, and gives them their revision, order, time and signature.
std::vector<Event> take_events(Step& step);

}  // namespace gavel::statemachine
