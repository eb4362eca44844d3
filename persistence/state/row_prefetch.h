#pragma once

#include <span>
#include <variant>

#include "base/prefetch.h"
#include "statemachine/state.h"

namespace gavel::persistence {

// Null: the row is of no key, and of no old value.
inline const statemachine::KeyValue* key_value_in(const statemachine::Row& row) {
    using statemachine::Ptr;
    const auto* key = std::get_if<Ptr<statemachine::KeyValue>>(&row.value);
    if (const auto* past = std::get_if<Ptr<statemachine::PastVersion>>(&row.value))
        key = std::get_if<Ptr<statemachine::KeyValue>>(&(*past)->change);
    return key != nullptr ? key->get() : nullptr;
}

// For whoever encodes the first of these rows, and then each of the others. Rows in the order of
// their keys lie all over the memory, and each pointer is followed one row before the next.
[[gnu::always_inline]] inline void prefetch_rows(std::span<const statemachine::Row> rows) {
    if (rows.size() < 4) return;
    prefetch(rows[3].key.key.data(), 1);
    if (const auto* past =
            std::get_if<statemachine::Ptr<statemachine::PastVersion>>(&rows[3].value))
        prefetch(past->get(), sizeof(statemachine::PastVersion));
    prefetch(key_value_in(rows[2]), sizeof(statemachine::KeyValue));
    if (const auto* key = key_value_in(rows[1])) {
        prefetch(key->key.data(), 1);
        key->value.prefetch();
    }
}

}  // namespace gavel::persistence
