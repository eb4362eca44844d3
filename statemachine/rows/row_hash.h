#pragma once

#include <cstdint>

#include "statemachine/keys/key_view.h"
#include "statemachine/rows/row_measure.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Depends on the table, the key and every field of the value.
RowMeasure measure_row(const RowKey& key, const RowValue& value);
RowMeasure measure_row(const KeyView& key);  // That of its row.

inline std::uint64_t row_hash(const RowKey& key, const RowValue& value) {
    return measure_row(key, value).hash;
}
inline std::uint64_t row_hash(const KeyView& key) { return measure_row(key).hash; }

// Over everything that belongs to no row, and over the sum of the rows' hashes.
std::uint64_t state_hash(const Globals& globals);

}  // namespace gavel::statemachine
