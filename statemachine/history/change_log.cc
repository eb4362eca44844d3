#include "statemachine/history/change_log.h"

#include <algorithm>

#include "base/invariant.h"
#include "statemachine/keys/keys.h"

namespace gavel::statemachine {

void ChangeLog::expire(Step& step) {
    next_segment_before_ = globals_.next_segment;
    trimmer_.expire(step);
}

void ChangeLog::on_replaced(Step& step, const Ptr<KeyValue>& value, bool /*is_deleted*/) {
    replaced_.emplace_back(step.events.size(), value);
}

void ChangeLog::add(Step& step, const std::vector<Event>& events) {
    auto replaced = replaced_.begin();
    for (const Event& event : events) {
        LogRecord record = record_of(event, step.age_clock);
        if (replaced != replaced_.end() && replaced->first == event.index)
            record.replaced = key_view_of(*(replaced++)->second);
        append(step, record);
    }
    replaced_.clear();

    if (step.spares_room && step.is_first_in_slot) trimmer_.shed(step);
    trimmer_.limit_versions(step);
    // The recent part consists of whole segments, and it takes time to find.
    if (globals_.next_segment != next_segment_before_) trimmer_.limit_events(step);
}

void ChangeLog::append(Step& step, const LogRecord& record) {
    segments_.append(step.rows, record);
    if (record.is_in_key_history()) add_to_index(record);
}

// Beyond its key's limit of versions, a record serves only watches.
void ChangeLog::add_to_index(const LogRecord& record) {
    const auto positions =
        index_.add(record.name, record.position, record.kind == LogRecord::Kind::deletion);
    if (positions.size() > limits_.versions_per_key)
        segments_.move_to_events_budget(positions[positions.size() - limits_.versions_per_key - 1]);
}

std::optional<std::size_t> ChangeLog::erase(Step& step, std::string_view key) {
    const auto versions = versions_of(key);
    if (versions.empty()) return std::nullopt;
    const std::size_t values =
        versions.size() - (segments_.record_at(versions.front()).replaced ? 0 : 1);
    trimmer_.erase(step, key);
    reader_.clear_cache();
    return values;
}

Revision ChangeLog::watch_floor(const Selector& selector) const {
    if (!gaps_.events.has_started()) return watch_floor();
    return gaps_.events.floor(selector.subject, selector.is_prefix);
}

// A recovered cluster keeps the records of the old one for its key history, but not for watches.
Revision ChangeLog::floor_of_all_subjects() const {
    return gaps_.events.has_started() ? gaps_.events.lowest_floor() : watch_floor();
}

ChangePage ChangeLog::changes_after(Revision after, Selectors selectors, PageSize size) const {
    return reader_.changes_after(std::max(after, floor_of_all_subjects()), selectors, size);
}

void ChangeLog::visit_notable(Selectors selectors, const EventVisitor& visit) const {
    reader_.visit_notable(floor_of_all_subjects(), selectors, visit);
}

Revision ChangeLog::key_floor(std::string_view name, bool is_prefix) const {
    if (!gaps_.keys.has_started()) return key_floor();
    return gaps_.keys.floor({Subject::Kind::key, name}, is_prefix);
}

std::span<const LogPosition> ChangeLog::versions_of(std::string_view key) const {
    const auto positions = index_.find(key);
    return positions.last(std::min(positions.size(), limits_.versions_per_key));
}

std::optional<KeyRecord> ChangeLog::oldest_version(std::string_view key) const {
    const auto versions = versions_of(key);
    if (versions.empty()) return std::nullopt;
    const LogRecord record = segments_.record_at(versions.front());
    if (record.replaced) return replaced_value_of(record);
    return deletion_of(record);
}

std::optional<KeyRecord> ChangeLog::version_at(std::string_view key, Revision revision) const {
    const auto versions = versions_of(key);
    const auto next = std::ranges::upper_bound(versions, revision, {}, &LogPosition::revision);
    if (next != versions.end()) {
        const LogRecord record = segments_.record_at(*next);
        if (record.replaced && record.replaced->modified <= revision)
            return replaced_value_of(record);
    }
    if (next == versions.begin()) return std::nullopt;
    const LogRecord record = segments_.record_at(*(next - 1));
    if (record.kind == LogRecord::Kind::deletion) return deletion_of(record);
    return replaced_value_of(record);
}

std::size_t ChangeLog::slots_to_shed(std::uint64_t bytes, FormatLevel /*level*/) {
    return (std::min(bytes, version_bytes()) + trimmer_.shed_bytes() - 1) / trimmer_.shed_bytes();
}

bool ChangeLog::finish_load() {
    if (!segments_.finish_load()) return false;
    for (const Segment& segment : segments_.all()) {
        for (const Segment::Entry& entry : segment.entries()) {
            if (entry.is_in_key_history) add_to_index(segment.record_of(entry));
        }
    }
    return true;
}

void ChangeLog::check_invariants() const {
    segments_.check_invariants();
    std::size_t records = 0, indexed = 0, keys = 0, deleted = 0;
    for (const Segment& segment : segments_.all()) {
        for (const Segment::Entry& entry : segment.entries()) {
            if (!entry.is_in_key_history) continue;
            ++records;
            const std::string_view key = segment.subject_of(entry).name;
            const auto positions = index_.find(key);
            invariant(!positions.empty(), "each key with history is indexed");
            if (positions.back() != entry.position()) continue;
            check_history_of(key);
            indexed += positions.size();
            ++keys;
            deleted += deleted_keys().count(key);
        }
    }
    invariant(records == indexed && keys == index_.key_count() && deleted == deleted_keys().size(),
              "the index has the records of the key history, and nothing else");
    invariant(version_bytes() <= limits_.version_bytes, "the versions keep to their size");
}

void ChangeLog::check_history_of(std::string_view key) const {
    const auto versions = versions_of(key);
    std::optional<LogRecord> previous;
    // A creation does not know of a deletion that was discarded, even if the upgrade recovered it.
    const auto follows = [&previous](const KeyView& value) {
        const Revision last = previous->position.revision;
        if (previous->kind == LogRecord::Kind::put) return value.modified == last;
        return value.created == value.modified && value.modified >= last &&
               (value.deleted_before == last || value.deleted_before == 0);
    };
    for (const LogPosition position : index_.find(key)) {
        const auto [segment, entry] = segments_.find(position);
        const LogRecord record = segments_.all()[segment].record_of(*entry);
        invariant(record.name == key, "the index leads to the key's records");
        invariant(!previous || (record.replaced && follows(*record.replaced)),
                  "a key's history has no hole");
        invariant((entry->budget == LogBudget::versions) ==
                      (record.replaced && position >= versions.front()),
                  "only a key's latest old values count as versions");
        previous = record;
    }
    const bool is_deleted = previous->kind == LogRecord::Kind::deletion;
    invariant(deleted_keys().contains(key) == is_deleted, "each deleted key is listed");
    const Ptr<KeyValue> present = keys_.find(key);
    invariant(present ? follows(key_view_of(*present)) : is_deleted,
              "the present follows the past");
}

}  // namespace gavel::statemachine
