#pragma once

#include <span>
#include <variant>

#include "base/prefetch.h"
#include "statemachine/state.h"

namespace gavel::persistence {

// Returns null unless the row holds a key or a past version of one.
inline const statemachine::KeyValue* key_value_in(const statemachine::Row& row) {
    using statemachine::Ptr;
    const auto* key = std::get_if<Ptr<statemachine::KeyValue>>(&row.value);
    if (const auto* past = std::get_if<Ptr<statemachine::PastVersion>>(&row.value))
        key = std::get_if<Ptr<statemachine::KeyValue>>(&(*past)->change);
    return key != nullptr ? key->get() : nullptr;
}

// Call this before encoding the first of `rows`. Rows in key order are scattered in memory, so each
// level of pointers is prefetched one row before the next level.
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
