#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "statemachine/keys/key_view.h"
#include "statemachine/keys/packed_key.h"
#include "statemachine/rows/row_measure.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Holds stored rows that have been hashed and packed, which is the part of loading that needs no
// Machine. Several threads can share that work, each with its own object.
class PreparedRows {
public:
    void add(Row row);
    void add(const KeyView& key);  // This is faster than adding the key's row.

    std::size_t size() const { return keys_.size() + others_.size(); }
    const RowSums& sums() const { return sums_; }

    // Moves the rows out in the order in which they were added. `key` receives a PackedKey::Owned
    // for each view, and `other` receives each Row with its measure.
    void drain(const auto& key, const auto& other) && {
        std::size_t at = 0;
        for (Other& next : others_) {
            for (; at < next.keys_before; ++at) key(std::move(keys_[at]));
            other(std::move(next.row), next.measure);
        }
        for (; at < keys_.size(); ++at) key(std::move(keys_[at]));
    }
    // Moves the rows out as plain rows, for a reader that has no Machine.
    void drain(const std::function<void(Row)>& row) &&;

private:
    struct Other {
        Row row{};
        RowMeasure measure{};
        std::size_t keys_before{};
    };

    std::vector<PackedKey::Owned> keys_;
    std::vector<Other> others_;
    LabelCache labels_;
    RowSums sums_{};
};

}  // namespace gavel::statemachine
