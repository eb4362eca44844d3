#include "statemachine/retention/history_gaps.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"
#include "statemachine/containers/prefixes.h"

namespace gavel::statemachine {

namespace {

char digit_for(std::uint8_t category) { return static_cast<char>('0' + category); }

std::string prefix_pattern(std::uint8_t category, std::string_view prefix) {
    return std::string(1, digit_for(category)).append(prefix);
}

}  // namespace

void write_exact_pattern(const Subject& subject, std::string& pattern) {
    pattern.assign(1, digit_for(FairShare::category_of(subject)));
    pattern.append(subject.name).push_back('\0');
}

std::string exact_pattern(const Subject& subject) {
    std::string pattern;
    write_exact_pattern(subject, pattern);
    return pattern;
}

void GapSummary::add(std::string_view discarded, Revision revision) {
    through = std::max(through, revision);
    if (pattern) {
        pattern->erase(std::ranges::mismatch(*pattern, discarded).in1, pattern->end());
    } else {
        pattern = discarded;
    }
}

void HistoryGaps::start(Step& step, Revision floor) {
    if (!has_started()) put(step, "", floor);
}

void HistoryGaps::record(Step& step, const GapSummary& summary) {
    if (summary.pattern) record(step, *summary.pattern, summary.through);
}

void HistoryGaps::record(Step& step, const std::string& pattern, Revision through) {
    if (highest_covering(pattern) >= through) return;
    put(step, pattern, through);
    while (gaps_.size() > limit_) merge_densest(step);
}

std::optional<Revision> HistoryGaps::highest_covering(std::string_view pattern) const {
    std::optional<Revision> highest;
    // The longest one is the highest, because put() removes the gaps that a shorter one covers.
    for_each_prefix(gaps_, pattern, [&highest](const auto& entry) {
        highest = entry.second.gap->through;
        return false;
    });
    return highest;
}

Revision HistoryGaps::floor(std::string_view pattern) const {
    Revision floor = highest_covering(pattern).value_or(0);
    for (auto at = gaps_.upper_bound(pattern); at != gaps_.end() && at->first.starts_with(pattern);
         ++at)
        floor = std::max(floor, at->second.gap->through);
    return floor;
}

Revision HistoryGaps::floor(const Subject& subject, bool is_prefix) const {
    if (!is_prefix) return floor(exact_pattern(subject));
    // A prefix without a slash also matches names that have one.
    return std::max(
        floor(prefix_pattern(FairShare::category_of(subject), subject.name)),
        floor(prefix_pattern(FairShare::category_of({subject.kind, "/"}), subject.name)));
}

void HistoryGaps::put(Step& step, const std::string& pattern, Revision through) {
    for (auto at = gaps_.upper_bound(pattern);
         at != gaps_.end() && at->first.starts_with(pattern);) {
        if (at->second.gap->through > through) {
            ++at;
            continue;
        }
        step.rows.erase(gap_row(*at->second.gap), at->second.measure);
        density_.remove({.name = at->first, .weight = 1});
        at = gaps_.erase(at);
    }
    const auto [at, is_new] = gaps_.try_emplace(pattern);
    if (is_new) density_.add({.name = at->first, .weight = 1});
    Stored& stored = at->second;
    stored.gap = std::make_shared<const HistoryGap>(HistoryGap{kind_, pattern, through});
    stored.measure = step.rows.put(gap_row(*stored.gap), stored.gap, stored.measure);
}

void HistoryGaps::merge_densest(Step& step) {
    for (std::string prefix = density_.victims().prefix;; prefix.pop_back()) {
        GapSummary merged;
        std::size_t count = 0;
        for (auto at = gaps_.lower_bound(prefix);
             at != gaps_.end() && at->first.starts_with(prefix); ++at, ++count)
            merged.add(at->first, at->second.gap->through);
        if (count > 1) return put(step, *merged.pattern, merged.through);
    }
}

void HistoryGaps::load(Ptr<HistoryGap> gap, RowMeasure measure) {
    const auto at = gaps_.try_emplace(gap->pattern).first;
    at->second = {std::move(gap), measure};
    density_.add({.name = at->first, .weight = 1});
}

void HistoryGaps::append_rows(std::vector<Row>& rows) const {
    for (const auto& [pattern, stored] : gaps_) rows.emplace_back(gap_row(*stored.gap), stored.gap);
}

void HistoryGaps::check_invariants(Revision overall_floor) const {
    invariant(gaps_.size() <= limit_ && density_.weight() == gaps_.size(), "the gaps are bounded");
    invariant(!has_started() || gaps_.contains(""), "one gap covers all names");
    invariant(floor("") <= overall_floor, "no gap is above the floor of its history");
    for (const auto& [pattern, stored] : gaps_) {
        if (pattern.empty()) continue;
        const auto parent = std::string_view(pattern).substr(0, pattern.size() - 1);
        invariant(highest_covering(parent) < stored.gap->through, "no gap is redundant");
    }
}

}  // namespace gavel::statemachine
