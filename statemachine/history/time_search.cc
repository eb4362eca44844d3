#include "statemachine/history/time_search.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "statemachine/history/change_log.h"
#include "statemachine/machine.h"

namespace gavel::statemachine {
namespace {

constexpr std::size_t dated_keys_per_piece = 256;

std::optional<Revision> first_event_after(const Segments& segments, TimeMs time) {
    for (const Segment& segment : segments.all()) {
        if (segment.time_span().latest <= time) continue;
        for (const Segment::Entry& entry : segment.entries()) {
            if (segment.time_of(entry) > time) return entry.revision;
        }
    }
    return std::nullopt;
}

std::optional<Revision> last_event_until(const Segments& segments, TimeMs time) {
    for (const Segment& segment : segments.all() | std::views::reverse) {
        if (segment.time_span().earliest > time) continue;
        for (const Segment::Entry& entry : segment.entries() | std::views::reverse) {
            const TimeMs at = segment.time_of(entry);
            if (at != 0 && at <= time) return entry.revision;
        }
    }
    return std::nullopt;
}

TimeMs time_of_change(const KeyRecord& change) {
    const auto* put = std::get_if<Ptr<KeyValue>>(&change);
    return put != nullptr ? (*put)->modified_at : std::get<Ptr<KeyDeletion>>(change)->at;
}

// Returns the next names of keys that exist or whose deletion is retained. Some may occur twice.
std::vector<std::string> known_names(const Machine& state, const std::string& prefix,
                                     const std::string& after, std::size_t limit) {
    std::vector<std::string> names;
    const DeletedKeys& deleted = state.deleted_keys();
    auto at = after.empty() ? deleted.lower_bound(prefix) : deleted.upper_bound(after);
    for (; at != deleted.end() && at->first.starts_with(prefix) && names.size() < limit; ++at)
        names.emplace_back(at->first);
    for (const auto& value : state.keys(prefix, after, limit)) names.push_back(value->key);
    std::ranges::sort(names);
    if (names.size() > limit) names.resize(limit);
    return names;
}

}  // namespace

bool TimeSearch::read_piece(const Machine& state, Revision visible_from) {
    if (std::exchange(has_searched_log_, true)) return check_keys(state);
    search_log(state, visible_from);
    return verdict_ != Verdict::forgotten;
}

void TimeSearch::search_log(const Machine& state, Revision visible_from) {
    const Segments& segments = state.change_log()->segments();
    const auto first_later = first_event_after(segments, time_);
    revision_ = first_later ? *first_later - 1 : state.revision();
    witness_ = state.globals().time <= time_ ? state.revision()
                                             : last_event_until(segments, time_).value_or(0);
    floor_ = state.history_floor({Subject::Kind::key, scope_.text}, scope_.is_prefix);
    if (std::min(revision_, witness_) < visible_from) {
        verdict_ = Verdict::hidden;
        revision_ = visible_from;
    } else if (witness_ > revision_) {
        verdict_ = Verdict::ambiguous;
    } else {
        verdict_ = witness_ >= floor_ ? Verdict::certain : Verdict::forgotten;
    }
}

bool TimeSearch::check_keys(const Machine& state) {
    const auto names = scope_.is_prefix
                           ? known_names(state, scope_.text, checked_through_, dated_keys_per_piece)
                           : std::vector{scope_.text};
    for (const std::string& name : names) {
        if (!check_key(state, name)) return true;
        checked_through_ = name;
    }
    if (names.size() == dated_keys_per_piece) return false;
    if (scope_.is_prefix)
        undated_ = std::max(undated_, state.change_log()->key_floor(scope_.text, true));
    if (undated_ <= witness_) verdict_ = Verdict::certain;
    return true;
}

bool TimeSearch::check_key(const Machine& state, std::string_view key) {
    const KeyChanges past = state.key_changes(key, revision_ + 1, 1);
    if (past.changes.empty()) {
        undated_ = std::max(undated_, past.oldest);
        return past.oldest <= revision_;
    }
    if (time_of_change(past.changes.front()) > time_) return false;
    witness_ = std::max(witness_, revision_of(past.changes.front()));
    return true;
}

}  // namespace gavel::statemachine
