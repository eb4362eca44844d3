#include "statemachine/legacy/histories.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <limits>
#include <ranges>
#include <utility>

#include "base/invariant.h"
#include "statemachine/keys/keys.h"

namespace gavel::statemachine::legacy {
namespace {

// Merges the two histories into the records of the change log. Each has the latest part of a key's
// changes, so their union has no hole. It points into both.
class Conversion {
public:
    // The events must be added in order.
    void add(const Event& event) {
        const auto [kind, name] = subject_of(event.body);
        Source& source = sources_.emplace_back(Source{{event.revision, event.index}, name, &event});
        if (kind != Subject::Kind::key) return;
        listed_[{name, event.revision}] = &source;
        const auto* put = std::get_if<KeyPutEvent>(&event.body);
        source.replaced = std::exchange(latest_[name], put != nullptr ? put->value.get() : nullptr);
    }

    // Call this after all events. A deletion directly follows the value that it ended.
    void add(std::string_view key, const PastVersion& version) {
        Source& source = source_for(key, version.over);
        source.age = version.over_at;
        if (const auto* value = std::get_if<Ptr<KeyValue>>(&version.change)) {
            source.replaced = value->get();
        } else {
            source.deletion = std::get<Ptr<KeyDeletion>>(version.change).get();
        }
    }

    void append_to(Step& step, ChangeLog& log) && {
        std::ranges::sort(sources_, {}, [](const Source& source) {
            return std::pair(source.position, source.name);
        });
        // The watch history has no ages, so its events get that of the next version.
        TimeMs age = step.age_clock;
        for (Source& source : sources_ | std::views::reverse)
            age = source.age = std::min(source.age, age);

        LogPosition last{};
        for (const Source& source : sources_) {
            LogRecord record = record_for(source);
            if (record.is_unlisted)
                record.position.index =
                    last.revision == source.position.revision ? last.index + 1 : 0;
            last = record.position;
            log.append(step, record);
        }
    }

private:
    // What the two histories know about one event. It is a fifth of the size of a LogRecord.
    struct Source {
        LogPosition position{};
        std::string_view name{};
        const Event* event{};
        const KeyValue* replaced{};
        const KeyDeletion* deletion{};
        TimeMs age = std::numeric_limits<TimeMs>::max();
    };

    Source& source_for(std::string_view key, Revision revision) {
        if (const auto at = listed_.find({key, revision}); at != listed_.end()) return *at->second;
        const LogPosition unlisted{revision, UINT32_MAX};
        const bool is_begun = !sources_.empty() && sources_.back().position == unlisted &&
                              sources_.back().name == key;
        return is_begun ? sources_.back() : sources_.emplace_back(Source{unlisted, key});
    }

    static LogRecord record_for(const Source& source) {
        LogRecord record = source.event != nullptr ? record_of(*source.event, source.age)
                                                   : LogRecord{.name = source.name,
                                                               .is_unlisted = true,
                                                               .position = source.position,
                                                               .age = source.age};
        if (source.replaced != nullptr) record.replaced = key_view_of(*source.replaced);
        if (const KeyDeletion* deletion = source.deletion) {
            record.kind = LogRecord::Kind::deletion;
            record.version = deletion->version;
            record.at = deletion->at;
            record.author = deletion->author;
            record.reason = deletion->reason;
            record.identity = deletion->identity;
        }
        return record;
    }

    std::deque<Source> sources_;
    boost::unordered_flat_map<std::pair<std::string_view, Revision>, Source*> listed_;
    boost::unordered_flat_map<std::string_view, const KeyValue*> latest_;
};

}  // namespace

void Histories::move_to(Step& step, ChangeLog& log) const {
    Conversion conversion;
    for (const Ptr<Change>& change : watch_.since(0, SIZE_MAX)) {
        for (const Event& event : change->events) {
            const bool is_readable = event.revision > watch_.floor() ||
                                     event.revision > watch_.floor(subject_of(event.body), false);
            if (is_readable) conversion.add(event);
        }
    }
    versions_.visit_pasts([&](const Versions::Named& named) {
        for (const Versions::Piece& piece : *named.past) {
            conversion.add(named.key, *piece.version);
            step.rows.erase(version_row(named.key, piece.turn->revision), piece.measure);
        }
    });
    watch_.erase_rows(step);
    log.start();
    std::move(conversion).append_to(step, log);
}

void Histories::add(Step& step, const std::vector<Event>& events) {
    if (step.spares_room) versions_.make_room(step);
    versions_.trim(step);
    if (!events.empty()) watch_.add(step, change_of(events));
    watch_.trim(step);
}

std::optional<std::size_t> Histories::erase(Step& step, std::string_view key) {
    const Ptr<KeyValue> present = keys_.find(key);
    const bool was_logged = watch_.erase(step, key, present ? present->modified : 0);
    if (!was_logged && !has_versions(key)) return std::nullopt;
    return versions_.erase(step, key, present != nullptr);
}

ChangePage Histories::changes_after(Revision after, Selectors /*selectors*/, PageSize size) const {
    ChangePage page;
    for (Ptr<Change>& change : watch_.since(after, size.events)) {
        if (!page.add(std::move(change), size)) break;
    }
    return page;
}

void Histories::visit_notable(Selectors /*selectors*/, const EventVisitor& visit) const {
    constexpr std::size_t at_once = 256;
    for (auto changes = watch_.before(UINT64_MAX, at_once); !changes.empty();
         changes = watch_.before(changes.back()->revision, at_once)) {
        for (const Ptr<Change>& change : changes) {
            for (const Event& event : change->events | std::views::reverse) {
                const auto* lock = std::get_if<LockEvent>(&event.body);
                if ((lock == nullptr || !is_routine(lock->change)) && !visit(event)) return;
            }
        }
    }
}

std::optional<KeyRecord> Histories::oldest_version(std::string_view key) const {
    const Versions::Past* past = versions_.find(key);
    if (past == nullptr) return std::nullopt;
    return past->front().version->change;
}

std::optional<KeyRecord> Histories::version_at(std::string_view key, Revision revision) const {
    const Versions::Past* past = versions_.find(key);
    if (past == nullptr) return std::nullopt;
    const auto later = std::ranges::upper_bound(
        *past, revision, {}, [](const auto& piece) { return revision_of(piece.version->change); });
    if (later == past->begin()) return std::nullopt;
    return std::prev(later)->version->change;
}

std::size_t Histories::slots_to_shed(std::uint64_t bytes, FormatLevel level) {
    return (versions_.count_to_shed(bytes, level) + versions_shed_per_command - 1) /
           versions_shed_per_command;
}

bool Histories::finish_load(const Globals& globals) {
    watch_.finish_load(globals.history_floor);
    return versions_.finish_load(globals.versions_floor);
}

void Histories::append_rows(std::vector<Row>& rows) const {
    watch_.append_rows(rows);
    versions_.append_rows(rows);
}

void Histories::check_invariants() const {
    watch_.check_invariants();
    versions_.check_invariants();
    versions_.visit_pasts([this](const Versions::Named& named) {
        const Ptr<KeyValue> present = keys_.find(named.key);
        const PastVersion& last = *named.past->back().version;
        const bool is_deleted = std::holds_alternative<Ptr<KeyDeletion>>(last.change);
        invariant(present || is_deleted, "an absent key was deleted");
        invariant(
            !present || (is_deleted ? present->deleted_before : present->modified) == last.over,
            "the present follows the past");
    });
}

}  // namespace gavel::statemachine::legacy
