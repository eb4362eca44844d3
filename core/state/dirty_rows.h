#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/state/row_blocks.h"
#include "statemachine/state.h"

namespace gavel::core {

// Holds the latest value of each row that has changed since the state was last handed to the disk.
// There may be hundreds of thousands, and clients wait during take(), so it does not visit them.
// Only one thread uses it at a time.
class DirtyRows {
public:
    DirtyRows() = default;
    DirtyRows(const DirtyRows&) = delete;
    DirtyRows& operator=(const DirtyRows&) = delete;

    void mark(statemachine::Row&& row);
    // Rows are merged with their older values a few dozen at a time, so that their cache misses
    // overlap. Until then, a row may count twice in size() and bytes().
    void merge_latest();
    // Returns each key once, in no particular order.
    RowBlocks take();

    std::size_t size() const { return rows_.size() - holes_.size(); }
    // Estimates the size of the pages that a commit would write.
    std::uint64_t bytes() const { return bytes_; }

private:
    struct Place {
        std::uint64_t hash{};
        std::uint32_t at{};  // This is an index into `rows_`.
        // This is the row's share of bytes(). Computing it again would cause a cache miss.
        mutable std::uint32_t bytes{};
    };
    struct Hash {
        using is_avalanching = void;
        using is_transparent = void;
        std::size_t operator()(std::uint64_t hash) const { return hash; }
        std::size_t operator()(const Place& place) const { return place.hash; }
    };
    struct SameKey {
        using is_transparent = void;
        const RowBlocks* rows{};
        bool operator()(std::uint64_t hash, const Place& place) const { return hash == place.hash; }
        bool operator()(const Place& one, const Place& other) const {
            return one.hash == other.hash && (*rows)[one.at].key == (*rows)[other.at].key;
        }
    };
    using Index = boost::unordered_flat_set<Place, Hash, SameKey>;

    void merge(const Place& latest);
    Index& index_for(statemachine::Table table, std::uint64_t hash);
    std::uint32_t store(statemachine::Row&& row);

    RowBlocks rows_;
    std::vector<std::uint32_t> holes_;  // These rows are unused, and new rows replace them.
    std::vector<Place> latest_;         // These are stored and counted, but not merged yet.
    std::uint64_t latest_bytes_ = 0;
    // Every command changes rows of these two small tables. Separate indexes stay in the cache.
    Index history_index_{0, Hash{}, SameKey{&rows_}};
    Index requests_index_{0, Hash{}, SameKey{&rows_}};
    // Clients wait while a hash table grows, so the other rows are spread over many small ones.
    static constexpr std::size_t shard_count = 32;
    std::vector<Index> other_indexes_{shard_count, Index(0, Hash{}, SameKey{&rows_})};
    std::uint64_t bytes_ = 0;
};

}  // namespace gavel::core
