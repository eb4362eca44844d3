#include "statemachine/history/segment.h"

#include <algorithm>
#include <numeric>
#include <ranges>
#include <utility>

namespace gavel::statemachine {

Segment::Entry Segment::entry_for(const LogRecord& record, std::size_t size) {
    const bool is_routine_event =
        record.kind == LogRecord::Kind::lock && is_routine(record.lock_change);
    return {.revision = record.position.revision,
            .index = record.position.index,
            .size = static_cast<std::uint32_t>(size),
            .kind = record.subject().kind,
            .budget = record.replaced ? LogBudget::versions : LogBudget::events,
            .is_in_key_history = record.is_in_key_history(),
            .is_notable = !record.is_unlisted && !is_routine_event};
}

void Segment::add(Entry entry) {
    entry.offset = empty() ? 0 : entries_.back().offset + entries_.back().size;
    if (empty() || entries_.back().revision != entry.revision) ++revision_count_;
    if (entry.budget == LogBudget::versions) ++version_count_;
    weights_[std::to_underlying(entry.budget)] += entry.weight();
    has_notable_ = has_notable_ || entry.is_notable;
    last_position_ = entry.position();
    is_sealed_ = false;
    entries_.push_back(entry);
}

void Segment::seal() {
    entries_.shrink_to_fit();
    const auto [lowest, highest] = std::ranges::minmax_element(
        entries_, {}, [this](const Entry& entry) { return subject_of(entry); });
    lowest_ = static_cast<std::uint32_t>(lowest - entries_.begin());
    highest_ = static_cast<std::uint32_t>(highest - entries_.begin());
    time_span_ = measure_time_span();
    is_sealed_ = true;
}

Segment::TimeSpan Segment::measure_time_span() const {
    TimeSpan span;
    for (const Entry& entry : entries_) {
        const TimeMs time = time_of(entry);
        if (time != 0) span = {std::min(span.earliest, time), std::max(span.latest, time)};
    }
    return span;
}

void Segment::move_to_events_budget(Entry& entry) {
    if (std::exchange(entry.budget, LogBudget::events) == LogBudget::events) return;
    weights_[std::to_underlying(LogBudget::versions)] -= entry.weight();
    weights_[std::to_underlying(LogBudget::events)] += entry.weight();
    --version_count_;
}

Subject Segment::subject_of(const Entry& entry) const {
    if (entry.kind == Subject::Kind::member) return {entry.kind, {}};
    return {entry.kind, name_in(bytes_.data() + entry.offset)};
}

LogRecord Segment::record_of(const Entry& entry) const {
    std::string_view bytes = bytes_of(entry);
    return take_record(bytes).value();
}

void Segment::sort_by_subject(std::size_t& effort) const {
    if (by_subject_.size() == entries_.size()) return;
    effort += entries_.size();
    by_subject_.resize(entries_.size());
    std::iota(by_subject_.begin(), by_subject_.end(), 0U);
    std::ranges::sort(by_subject_, {},
                      [this](std::uint32_t at) { return subject_of(entries_[at]); });
}

std::vector<const Segment::Entry*> Segment::select(Revision after, Selectors selectors,
                                                   std::size_t& effort) const {
    constexpr std::size_t comparisons_of_a_scan_max = 128;
    const std::span<const Entry> later(
        std::ranges::upper_bound(entries_, after, {}, &Entry::revision), entries_.end());
    const auto subject_at = [this](std::uint32_t at) { return subject_of(entries_[at]); };
    std::vector<const Entry*> found;
    effort += selectors.size();

    if (later.size() * selectors.size() <= comparisons_of_a_scan_max) {
        for (const Entry& entry : later) {
            const auto matches = [&](const Selector& one) {
                return one.matches(subject_of(entry));
            };
            if (std::ranges::any_of(selectors, matches)) found.push_back(&entry);
        }
        return found;
    }
    for (const Selector& selector : selectors) {
        const bool is_outside =
            is_sealed_ && !selector.matches(subject_at(lowest_)) &&
            (selector.subject < subject_at(lowest_) || selector.subject > subject_at(highest_));
        if (is_outside) continue;
        sort_by_subject(effort);
        auto at = std::ranges::lower_bound(by_subject_, selector.subject, {}, subject_at);
        for (; at != by_subject_.end() && selector.matches(subject_at(*at)); ++at) {
            if (entries_[*at].revision > after) found.push_back(&entries_[*at]);
        }
    }
    std::ranges::sort(found);
    found.erase(std::ranges::unique(found).begin(), found.end());
    return found;
}

}  // namespace gavel::statemachine
