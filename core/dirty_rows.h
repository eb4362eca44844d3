#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "statemachine/state.h"

namespace gavel::core {

// The latest value of each row that has changed since the state was last handed to the disk. There
// may be hundreds of thousands, and handing them over touches none: clients wait meanwhile.
class DirtyRows {
public:
    DirtyRows() = default;
    DirtyRows(const DirtyRows&) = delete;
    DirtyRows& operator=(const DirtyRows&) = delete;

    void mark(statemachine::Row row);
    // Each key once; not sorted.
    std::vector<statemachine::Row> take();

    std::size_t size() const { return rows_.size(); }
    std::uint64_t bytes() const { return bytes_; }  // Of pages that a commit writes anew, about.

private:
    struct Place {
        std::uint64_t hash{};
        std::size_t at{};  // Among the rows.
    };
    struct Hash {
        std::size_t operator()(const Place& place) const { return place.hash; }
    };
    struct HaveOneKey {
        const std::vector<statemachine::Row>* rows{};
        bool operator()(const Place& one, const Place& other) const {
            return one.hash == other.hash && (*rows)[one.at].key == (*rows)[other.at].key;
        }
    };

    Place place_of(std::size_t at) const;
    void drop(std::size_t at);

    std::vector<statemachine::Row> rows_;
    boost::unordered_flat_set<Place, Hash, HaveOneKey> places_{0, Hash{}, HaveOneKey{&rows_}};
    std::uint64_t bytes_ = 0;
};

}  // namespace gavel::core
