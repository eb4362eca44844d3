#include "statemachine/jobs/labels.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "base/text_format.h"

namespace gavel::statemachine {
namespace {

constexpr DurationMs early_start_ms_max = 150'000;
constexpr TimeMs labelled_date_max = 253'370'764'800'000;  // This is the start of the year 9999.

bool starts_with_digit(std::string_view text) { return text.front() >= '0' && text.front() <= '9'; }

// Removes the digits at the beginning of the text, and returns them without leading zeros.
std::string_view take_label_number(std::string_view& text) {
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(digits.size());
    return digits.substr(std::min(digits.find_first_not_of('0'), digits.size()));
}

}  // namespace

std::string period_label(TimeMs date, DurationMs every, DurationMs offset) {
    const TimeMs counted =
        std::clamp<TimeMs>(date, 0, labelled_date_max) + std::min(every / 4, early_start_ms_max);
    // The added period keeps the dividend positive.
    const TimeMs start = counted - (counted + every - offset) % every;
    return format_utc(UtcTime(std::chrono::milliseconds(start)), "%Y-%m-%dT%H:%M:%SZ");
}

RunTerms with_label(RunTerms terms, TimeMs date) {
    if (terms.label.empty()) terms.label = period_label(date, terms.every, terms.offset);
    return terms;
}

bool repeats_terms(const std::optional<RunTerms>& asked, const std::optional<RunTerms>& present) {
    if (!asked || !present) return !asked && !present;
    RunTerms repeated = *asked;
    if (repeated.label.empty()) repeated.label = present->label;
    return repeated == *present;
}

std::strong_ordering compare_labels(std::string_view left, std::string_view right) {
    const std::strong_ordering by_bytes = left <=> right;
    while (!left.empty() && !right.empty()) {
        if (starts_with_digit(left) && starts_with_digit(right)) {
            const std::string_view one = take_label_number(left);
            const std::string_view other = take_label_number(right);
            if (one.size() != other.size()) return one.size() <=> other.size();
            if (one != other) return one <=> other;
        } else {
            if (left.front() != right.front()) return left <=> right;
            left.remove_prefix(1);
            right.remove_prefix(1);
        }
    }
    return left.empty() && right.empty() ? by_bytes : left.size() <=> right.size();
}

}  // namespace gavel::statemachine
