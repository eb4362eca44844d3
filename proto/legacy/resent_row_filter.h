#pragma once

#include <map>
#include <string>

#include "statemachine/state.h"

namespace gavel::proto {

// Detects rows that a snapshot or backup contains twice, which would corrupt the state hash.
// The receiver of a snapshot or backup owns one for the whole transfer.
//
// Older versions send the holders of locks before schemas and quotas, but resume each chunk after
// the last row key of the previous one. They therefore send all holders again after a chunk that
// ended with a schema or a quota.
class ResentRowFilter {
public:
    // Returns false if the row has already been received.
    bool accept(const statemachine::RowKey& next) {
        std::string& last = last_[next.table];
        if (next.key <= last) return false;
        last = next.key;
        return true;
    }

private:
    std::map<statemachine::Table, std::string> last_{};
};

}  // namespace gavel::proto
