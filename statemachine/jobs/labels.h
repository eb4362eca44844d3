#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "statemachine/types.h"

// These functions derive and compare the labels of runs. Their results are part of format level 9.
namespace gavel::statemachine {

// Returns the start of the period that a request at this date belongs to, such as
// "2027-01-09T00:00:00Z". Hosts start their jobs at the very beginning of a period, and their
// clocks may be ahead, so the last moments of a period count for the next one.
std::string period_label(TimeMs date, DurationMs every, DurationMs offset);

// Returns the terms with the label of the period, unless they already have a label.
RunTerms with_label(RunTerms terms, TimeMs date);

// Returns whether an acquire with `asked` repeats the one that led to a hold or wait with
// `present`. The period may have changed between the two.
bool repeats_terms(const std::optional<RunTerms>& asked, const std::optional<RunTerms>& present);

// Compares sequences of digits as numbers, and everything else by bytes. Labels that differ only in
// leading zeros are ordered by bytes.
std::strong_ordering compare_labels(std::string_view left, std::string_view right);

}  // namespace gavel::statemachine
