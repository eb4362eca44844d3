#include "statemachine/history/log_trimmer.h"

#include <algorithm>
#include <vector>

#include "statemachine/history/heavy_prefixes.h"

namespace gavel::statemachine {
namespace {

using Fate = Segment::Fate;

// An eviction frees this fraction of the limit beyond the excess, which spreads its fixed cost.
constexpr std::uint64_t evictions_per_limit = 32;
// A larger record keeps its event when it loses its value, so that watches still see a large
// deletion.
constexpr std::size_t small_record_bytes = 4'096;

std::vector<std::string_view> keys_in(const Segment& segment, LogBudget budget) {
    std::vector<std::string_view> keys;
    keys.reserve(segment.entries().size());
    for (const Segment::Entry& entry : segment.entries()) {
        if (entry.budget == budget && entry.is_in_key_history)
            keys.push_back(segment.subject_of(entry).name);
    }
    return keys;
}

}  // namespace

void LogTrimmer::expire(Step& step) {
    if (step.age_clock < next_expiry_) return;
    const Segment& oldest = segments_.all().front();
    bool has_expired = false;
    for (const Segment::Entry& entry : oldest.entries()) {
        next_expiry_ = oldest.record_of(entry).age + limits_.version_ms;
        if (step.age_clock < next_expiry_) break;
        Loss loss;
        discard(0, entry, exact_pattern(oldest.subject_of(entry)), Fate::drop, loss);
        record_gaps(step, loss);
        has_expired = true;
    }
    if (has_expired) finish(step);
}

void LogTrimmer::limit_versions(Step& step) {
    const std::uint64_t limit = limits_.version_bytes;
    for (std::uint64_t weight = 0; (weight = segments_.weight(LogBudget::versions)) > limit;)
        evict(step, LogBudget::versions, weight - limit + limit / evictions_per_limit);
}

void LogTrimmer::limit_events(Step& step) {
    const std::uint64_t limit = limits_.retained_history_bytes;
    if (segments_.weight(LogBudget::events) <= limit) return;
    for (std::uint64_t weight = 0; (weight = older_event_weight()) > limit;)
        evict(step, LogBudget::events, weight - limit + limit / evictions_per_limit);
}

void LogTrimmer::shed(Step& step) {
    if (segments_.weight(LogBudget::versions) > 0) evict(step, LogBudget::versions, shed_bytes());
    if (older_event_weight() > limits_.retained_history_bytes / 4)
        evict(step, LogBudget::events, shed_bytes());
}

// The last record stays without its value. A watch that has seen the last old value can then still
// resume, and a deletion does not raise the key floor.
void LogTrimmer::erase(Step& step, std::string_view key) {
    const LogPosition last = index_.find(key).back();
    if (!segments_.record_at(last).replaced) return;
    const auto [segment, entry] = segments_.find(last);
    Loss loss;
    discard(segment, *entry, exact_pattern({Subject::Kind::key, key}), Fate::drop_value, loss);
    record_gaps(step, loss);
    finish(step);
}

std::size_t LogTrimmer::first_recent_segment() const {
    const auto all = segments_.all();
    std::size_t first = all.size(), revisions = 0;
    std::uint64_t weight = 0;
    while (first > 0 && revisions < limits_.history_changes && weight < limits_.history_bytes) {
        const Segment& segment = all[--first];
        // The oldest revision of a segment may have begun in the one before.
        const bool is_continued = !segment.empty() && segment.entries().front().index > 0;
        revisions += segment.revision_count() - (is_continued ? 1 : 0);
        weight += segment.weight();
    }
    return first;
}

std::size_t LogTrimmer::first_segment_of_newest_versions() const {
    const auto all = segments_.all();
    std::size_t first = all.size();
    const std::uint64_t quarter = segments_.weight(LogBudget::versions) / 4;
    for (std::uint64_t weight = 0; first > 0; --first) {
        weight += all[first - 1].weight(LogBudget::versions);
        if (weight > quarter) break;
    }
    return first;
}

std::uint64_t LogTrimmer::older_event_weight() const {
    std::uint64_t weight = segments_.weight(LogBudget::events);
    for (const Segment& segment : segments_.all().subspan(first_recent_segment()))
        weight -= segment.weight(LogBudget::events);
    return weight;
}

// It ends at the end of a segment, so that an even load leaves nothing to rewrite.
void LogTrimmer::evict(Step& step, LogBudget budget, std::uint64_t weight) {
    const std::size_t first_recent = first_recent_segment();
    const auto candidates = segments_.all().first(
        budget == LogBudget::versions ? first_segment_of_newest_versions() : first_recent);
    const HeavyPrefixes heavy(candidates, budget);
    std::vector<Loss> losses(heavy.size());

    std::uint64_t freed = 0;
    std::string pattern;
    for (std::size_t at = 0; at < candidates.size() && freed < weight; ++at) {
        const Segment& segment = candidates[at];
        if (segment.weight(budget) == 0) continue;
        index_.prefetch(keys_in(segment, budget));
        for (const Segment::Entry& entry : segment.entries()) {
            if (entry.budget != budget) continue;
            write_exact_pattern(segment.subject_of(entry), pattern);
            const auto prefix = heavy.find(pattern);
            if (!prefix) continue;
            const bool keeps_event = budget == LogBudget::versions &&
                                     (at >= first_recent || entry.size > small_record_bytes);
            discard(at, entry, pattern, keeps_event ? Fate::drop_value : Fate::drop,
                    losses[*prefix]);
            freed += entry.weight();
        }
    }
    for (const Loss& loss : losses) record_gaps(step, loss);
    finish(step);
}

// The older records of the same key are dropped, too, so that its history has no hole.
void LogTrimmer::discard(std::size_t at, const Segment::Entry& entry, std::string_view pattern,
                         Fate fate, Loss& loss) {
    const Segment& segment = segments_.all()[at];
    segments_.mark(at, entry, fate);
    bool leaves_index = true;
    if (fate == Fate::drop) {
        loss.events.add(pattern, entry.revision);
    } else {
        // The event that wrote the value cannot be read without it.
        const LogRecord record = segment.record_of(entry);
        loss.events.add(pattern, record.replaced.value().modified);
        leaves_index = record.kind != LogRecord::Kind::deletion;
    }
    if (!entry.is_in_key_history) return;
    const auto removal =
        index_.plan_removal(segment.subject_of(entry).name, entry.position(), leaves_index);
    for (const LogPosition position : removal.older) {
        const auto [older_segment, older] = segments_.find(position);
        segments_.mark(older_segment, *older, Fate::drop);
    }
    if (removal.removes_last_deletion) loss.keys.add(pattern, entry.revision);
}

void LogTrimmer::record_gaps(Step& step, const Loss& loss) {
    const auto raise = [&step](HistoryGaps& gaps, Revision& floor, const GapSummary& gap) {
        if (!gap.pattern) return;
        gaps.start(step, floor);
        gaps.record(step, gap);
        floor = std::max(floor, gap.through);
    };
    raise(gaps_.events, globals_.history_floor, loss.events);
    raise(gaps_.keys, globals_.versions_floor, loss.keys);
}

void LogTrimmer::finish(Step& step) {
    index_.finish_removals();
    segments_.rewrite(step.rows);
}

}  // namespace gavel::statemachine
