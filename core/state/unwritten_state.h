#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "core/turn.h"
#include "statemachine/machine.h"
#include "statemachine/state.h"

namespace gavel::core {

// An array of rows that grows without moving them. A vector would block the core for 20 ms when it
// doubles. A deque is slow to index, and a put accesses many rows.
class RowBlocks {
public:
    using Block = std::vector<statemachine::Row>;

    struct Iterator {
        const RowBlocks* blocks{};
        std::size_t at{};
        const statemachine::Row& operator*() const { return (*blocks)[at]; }
        void operator++() { ++at; }
        bool operator==(const Iterator&) const = default;
    };

    Iterator begin() const { return {this, 0}; }
    Iterator end() const { return {this, size()}; }
    std::size_t size() const {
        return blocks_.empty() ? 0 : (blocks_.size() - 1) * block_rows + blocks_.back().size();
    }
    statemachine::Row& operator[](std::size_t at) {
        return blocks_[at / block_rows][at % block_rows];
    }
    const statemachine::Row& operator[](std::size_t at) const {
        return blocks_[at / block_rows][at % block_rows];
    }

    void push_back(statemachine::Row&& row) {
        if (size() % block_rows == 0) blocks_.emplace_back().reserve(block_rows);
        blocks_.back().push_back(std::move(row));
    }
    void pop_back() {
        blocks_.back().pop_back();
        if (blocks_.back().empty()) blocks_.pop_back();
    }

private:
    static constexpr std::size_t block_rows = 128;

    std::vector<Block> blocks_;  // No block is empty, and all but the last are full.
};

// Holds the latest value of each row that has changed since the state was last handed to the disk.
// There may be hundreds of thousands, and clients wait during take(), so it does not visit them.
// Only one thread uses it at a time.
class DirtyRows {
public:
    DirtyRows() = default;
    DirtyRows(const DirtyRows&) = delete;
    DirtyRows& operator=(const DirtyRows&) = delete;

    // Moves the rows out of the span, in order.
    void mark(std::span<statemachine::Row> rows);
    // Returns each key once, in no particular order.
    RowBlocks take();
    // No commit so far has a row that a later revision created.
    void set_taken_through(statemachine::Revision revision) { taken_through_ = revision; }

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
        using is_transparent = void;
        using is_avalanching = void;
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

    void prefetch(std::span<const std::uint64_t> hashes);
    void merge(const Place& latest);
    Index& index_for(std::uint64_t hash);
    std::uint32_t store(statemachine::Row&& row);

    RowBlocks rows_;
    std::vector<std::uint32_t> holes_;  // These rows are unused, and new rows replace them.
    // Clients wait while a hash table grows, so the rows are spread over many small ones.
    static constexpr std::size_t shard_count = 32;
    std::vector<Index> indexes_{shard_count, Index(0, Hash{}, SameKey{&rows_})};
    std::uint64_t bytes_ = 0;
    statemachine::Revision taken_through_ = UINT64_MAX;
};

// This is added to the cost of a command after its execution. It covers the memory that the changed
// rows take until they are written, apart from the values of keys, which they share.
inline std::uint64_t cost_of_changes(const statemachine::Applied& applied) {
    constexpr std::uint64_t row_cost = 256;
    return row_cost * applied.changed.size() + applied.changed_text_bytes;
}

// One commit of the state: the rows that changed since the last batch, and the matching globals.
struct StateBatch {
    RowBlocks rows{};  // Each key occurs once. The rows are not sorted.
    statemachine::Globals globals{};
    std::uint64_t bytes{};  // The commit rewrites about so many bytes of pages.
    bool is_whole{};        // The batch has all rows, changed or not.
};

// Collects what was executed since the state was last handed to its writer. Owned by Core and used
// only on its thread.
class UnwrittenState {
public:
    UnwrittenState(std::unique_ptr<DirtyRows> rows, std::uint64_t cost)
        : dirty_(std::move(rows)), cost_(cost) {}

    // Takes over the rows of one command, and announces a change of schemas in the turn.
    void add(std::vector<statemachine::Row>&& rows, std::uint64_t cost, Turn& turn);
    // Call this after the last command of each slot, and before anything below.
    void end_slot();

    StateBatch take_batch(const statemachine::Machine& machine);
    StateBatch take_whole(const statemachine::Machine& machine);

    std::uint64_t cost() const { return cost_; }
    std::size_t row_count() const { return dirty_->size(); }
    std::uint64_t bytes() const { return dirty_->bytes(); }

private:
    std::unique_ptr<DirtyRows> dirty_;
    std::vector<statemachine::Row> of_slot_;
    std::uint64_t cost_;
};

// Returns the rows of a commit, sorted by key. `between` is called after each small step.
std::vector<statemachine::Row> sort_rows(RowBlocks blocks, const std::function<void()>& between);

}  // namespace gavel::core
