#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "statemachine/keys/long_names.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {

// Measures what an apply or a tag contains, or what a rollback changes. The three share this
// measure so that a rollback can undo every apply, and can restore every tag.
struct TreeSize {
    std::size_t keys{};  // A key with a long name counts several times.
    std::uint64_t value_bytes{};

    void add(std::string_view key, std::size_t bytes) {
        keys += deletion_weight(key);
        value_bytes += bytes;
    }
    bool fits_a_tree(const Limits& limits) const {
        return keys <= limits.tree_keys && value_bytes <= limits.tree_bytes;
    }
    // A rollback may have to delete one whole tree and restore another.
    bool has_too_many_changes(const Limits& limits) const { return keys > 2 * limits.tree_keys; }
    bool fits_a_rollback(const Limits& limits) const {
        return !has_too_many_changes(limits) && value_bytes <= limits.tree_bytes;
    }
};

}  // namespace gavel::statemachine
