#include "statemachine/rows/prepared_rows.h"

#include "statemachine/rows/row_hash.h"
#include "statemachine/rows/rows.h"

namespace gavel::statemachine {

void PreparedRows::add(Row row) {
    const RowMeasure measure = measure_row(row.key, row.value);
    sums_.add(row.key.table, measure);
    others_.push_back({std::move(row), measure, keys_.size()});
}

void PreparedRows::add(const KeyView& key) {
    sums_.add(Table::keys, measure_row(key));
    keys_.push_back(PackedKey::create(key, Bytes(key.value), labels_));
}

void PreparedRows::drain(const std::function<void(Row)>& row) && {
    std::move(*this).drain(
        [&row](const PackedKey::Owned& key) { row({key_row(key->name()), key->copy()}); },
        [&row](Row other, RowMeasure) { row(std::move(other)); });
}

}  // namespace gavel::statemachine
