#pragma once

#include <set>
#include <utility>

#include "statemachine/state.h"

namespace gavel::proto {

// Validates that one snapshot chunk contains each row at most once: the rows of a table must be
// adjacent and sorted by key. The tables may come in any order, because older versions use another
// one (proto/legacy/resent_row_filter.h).
class RowOrder {
public:
    explicit RowOrder(statemachine::RowKey after = {}) : after_(std::move(after)), last_(after_) {}

    // Returns whether this row may follow the previous ones.
    bool accept(const statemachine::RowKey& next) {
        const bool is_new_table = seen_.insert(next.table).second;
        const bool is_valid =
            next.table == last_.table
                ? last_.key < next.key
                : is_new_table && (next.table != after_.table || after_.key < next.key);
        last_ = next;
        return is_valid;
    }

private:
    statemachine::RowKey after_;
    statemachine::RowKey last_;
    std::set<statemachine::Table> seen_{};
};

}  // namespace gavel::proto
