#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/state/row_blocks.h"
#include "statemachine/state.h"

namespace gavel::core {

// The latest value of each row that has changed since the state was last handed to the disk. There
// may be hundreds of thousands, and handing them over touches none: clients wait meanwhile.
class DirtyRows {
public:
    DirtyRows() = default;
    DirtyRows(const DirtyRows&) = delete;
    DirtyRows& operator=(const DirtyRows&) = delete;

    void mark(statemachine::Row&& row);
    // Rows are merged with their older values some dozens at a time, for their waits for memory
    // then overlap. Until then a row may count twice in size() and bytes().
    void merge_latest();
    // Each key once; not sorted.
    RowBlocks take();

    std::size_t size() const { return rows_.size() - holes_.size(); }
    std::uint64_t bytes() const { return bytes_; }  // Of pages that a commit writes anew, about.

private:
    struct Place {
        std::uint64_t hash{};
        std::uint32_t at{};  // Among the rows.
        // What the row counts for in bytes(). To work it out again would wait for memory.
        mutable std::uint32_t room{};
    };
    struct Hash {
        using is_avalanching = void;
        using is_transparent = void;
        std::size_t operator()(std::uint64_t hash) const { return hash; }
        std::size_t operator()(const Place& place) const { return place.hash; }
    };
    struct HaveOneKey {
        using is_transparent = void;
        const RowBlocks* rows{};
        bool operator()(std::uint64_t hash, const Place& place) const { return hash == place.hash; }
        bool operator()(const Place& one, const Place& other) const {
            return one.hash == other.hash && (*rows)[one.at].key == (*rows)[other.at].key;
        }
    };
    using Places = boost::unordered_flat_set<Place, Hash, HaveOneKey>;

    void merge(const Place& latest);
    Places& places_of(statemachine::Table table, std::uint64_t hash);
    std::uint32_t store(statemachine::Row&& row);

    RowBlocks rows_;
    std::vector<std::uint32_t> holes_;  // Rows without a value; the next ones replace them.
    std::vector<Place> latest_;         // Stored and counted, but not merged yet.
    std::uint64_t latest_bytes_ = 0;
    // Each command changes rows of these two small tables. Apart, they stay in the cache.
    Places of_history_{0, Hash{}, HaveOneKey{&rows_}};
    Places of_requests_{0, Hash{}, HaveOneKey{&rows_}};
    // Clients wait while a table grows, so there are many small ones.
    static constexpr std::size_t shard_count = 32;
    std::vector<Places> of_others_{shard_count, Places(0, Hash{}, HaveOneKey{&rows_})};
    std::uint64_t bytes_ = 0;
};

}  // namespace gavel::core
