#pragma once

#include <cstddef>
#include <utility>
#include <vector>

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

}  // namespace gavel::core
