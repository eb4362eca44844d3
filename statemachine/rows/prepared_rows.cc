#include "statemachine/rows/prepared_rows.h"

#include "statemachine/rows/row_hash.h"
#include "statemachine/rows/rows.h"

namespace gavel::statemachine {

void PreparedRows::add(Row row) {
    const std::uint64_t hash = row_hash(row.key, row.value);
    hash_ += hash;
    others_.push_back({std::move(row), hash, keys_.size()});
}

void PreparedRows::add(const KeyView& key) {
    hash_ += row_hash(key);
    keys_.emplace_back(PackedKey::create(key.key))->set(key, Bytes(key.value), labels_);
}

void PreparedRows::drain(const std::function<void(Row)>& row) && {
    std::move(*this).drain(
        [&row](const PackedKey::Owned& key) {
            row({key_row(key->name()), key->copy()});
        },
        [&row](Row other, std::uint64_t) { row(std::move(other)); });
}

}  // namespace gavel::statemachine
