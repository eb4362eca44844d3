#include "statemachine/history/change_reader.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "statemachine/keys/keys.h"

namespace gavel::statemachine {
namespace {

constexpr std::uint64_t cached_bytes_max = 4U << 20U;
// A page of limited size ends after about a millisecond of searching. See Segment::select().
constexpr std::size_t effort_per_page = 4'096;

LogPosition first_position_after(Revision revision) { return {revision, UINT32_MAX}; }

}  // namespace

ChangePage ChangeReader::changes_after(Revision after, Selectors selectors, PageSize size) {
    const auto all = segments_.all();
    const bool is_limited = size.events != SIZE_MAX;
    ChangePage page;
    std::size_t effort = 0;
    const Revision start = after;
    for (const Segment& segment :
         all.subspan(segments_.first_reaching(first_position_after(after)))) {
        if (segment.empty()) break;
        const Revision searched = segment.entries().front().revision - 1;
        if (is_limited && effort >= effort_per_page && std::max(searched, after) > start) {
            page.continues_after = std::max(searched, after);
            break;
        }
        for (const Segment::Entry* entry : segment.select(after, selectors, effort)) {
            if (std::exchange(after, entry->revision) == entry->revision) continue;
            Ptr<Change> change = cached_change(after);
            if (change && !page.add(std::move(change), size)) return page;
        }
    }
    return page;
}

void ChangeReader::visit_notable(Revision after, Selectors selectors,
                                 const EventVisitor& visit) const {
    std::size_t effort = 0;
    const auto later =
        segments_.all().subspan(segments_.first_reaching(first_position_after(after)));
    for (const Segment& segment : later | std::views::reverse) {
        if (!segment.has_notable()) continue;
        for (const auto* entry : segment.select(after, selectors, effort) | std::views::reverse) {
            if (!entry->is_notable) continue;
            const LogRecord record = segment.record_of(*entry);
            auto event = read_event(record);
            if (!event) continue;
            event->signature = signature_of(record);
            if (!visit(*event)) return;
        }
    }
}

// Returns null if the value has been discarded. A gap then covers the put.
Ptr<KeyValue> ChangeReader::value_written_by(const LogRecord& put) const {
    const auto positions = index_.find(put.name);
    const auto next = std::ranges::upper_bound(positions, put.position);
    if (next == positions.end()) {
        Ptr<KeyValue> present = keys_.find(put.name);
        return present && present->modified == put.position.revision ? present : nullptr;
    }
    const LogRecord record = segments_.record_at(*next);
    const bool holds_it = record.replaced && record.replaced->modified == put.position.revision;
    return holds_it ? replaced_value_of(record) : nullptr;
}

std::optional<Event> ChangeReader::read_event(const LogRecord& record) const {
    if (record.is_unlisted) return std::nullopt;
    if (record.kind != LogRecord::Kind::put) return event_of(record, nullptr);
    Ptr<KeyValue> value = value_written_by(record);
    if (!value) return std::nullopt;
    return event_of(record, std::move(value));
}

// Returns the events of the revision that are retained, or null if there is none.
Ptr<Change> ChangeReader::read_change(Revision revision) const {
    std::vector<Event> events;
    Ptr<Signature> signature;
    for (const Segment& segment : segments_.all().subspan(segments_.first_reaching({revision}))) {
        for (const Segment::Entry& entry :
             std::ranges::equal_range(segment.entries(), revision, {}, &Segment::Entry::revision)) {
            const LogRecord record = segment.record_of(entry);
            auto event = read_event(record);
            if (!event) continue;
            if (!signature) signature = signature_of(record);
            events.push_back(*std::move(event));
        }
        if (segment.last_position().revision > revision) break;
    }
    if (events.empty()) return nullptr;
    for (Event& event : events) event.signature = signature;
    events.back().last = true;
    return change_of(std::move(events));
}

Ptr<Change> ChangeReader::cached_change(Revision revision) {
    if (const auto cached = cache_.find(revision); cached != cache_.end()) return cached->second;
    Ptr<Change> change = read_change(revision);
    if (!change) return nullptr;
    if (cached_bytes_ > cached_bytes_max) clear_cache();
    cached_bytes_ += footprint(*change);
    return cache_.emplace(revision, std::move(change)).first->second;
}

void ChangeReader::clear_cache() {
    if (std::exchange(cached_bytes_, 0) > 0) cache_.clear();
}

}  // namespace gavel::statemachine
