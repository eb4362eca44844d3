#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>

#include "base/hash.h"
#include "persistence/state/row_file.h"

namespace gavel::persistence {

// The bytes of the rows that are there, without those that later ones have replaced.
//
// A commit does not know how large the row was that it replaces, and to remember all sizes would
// cost 30 MB for a million keys. So only large rows are all remembered. A small one is drawn by its
// name, with a chance in proportion to its size, and then stands for `unit_bytes`. The standard
// error is the root of `unit_bytes` times the sum: 1.4 % of 10 MB, and 0.45 % of 100 MB.
class RowCensus {
public:
    static constexpr std::uint64_t unit_bytes = 2'048;

    // Clients choose the names, so they must not know the seed.
    explicit RowCensus(std::uint64_t seed) : seed_(seed) {}

    // The row's latest value, or that it is gone. To note it again changes nothing.
    void note(const StoredRow& row) {
        const std::uint64_t hash = hash64(row.name, seed_);
        if (const auto old = counted_.find(hash); old != counted_.end()) {
            bytes_ -= bytes_for(old->second);
            rows_ -= rows_for(old->second);
            counted_.erase(old);
        }
        note_first(row, hash);
    }
    // The same of a row that was not noted before, and quicker.
    void note_first(const StoredRow& row) { note_first(row, hash64(row.name, seed_)); }
    RowCensus blank() const { return RowCensus(seed_); }
    // That one was made by blank(), and has noted other rows.
    void add(const RowCensus& other) {
        for (const auto& [hash, bytes] : other.counted_) count(hash, bytes);
    }
    void clear() { *this = blank(); }

    std::uint64_t bytes() const { return bytes_; }
    std::uint64_t rows() const { return rows_; }

private:
    // What a row of that size stands for, once it is drawn.
    static std::uint64_t bytes_for(std::uint64_t size) { return std::max(size, unit_bytes); }
    static std::uint64_t rows_for(std::uint64_t size) {
        return (bytes_for(size) + size / 2) / size;
    }

    void note_first(const StoredRow& row, std::uint64_t hash) {
        if (row.is_gone || row.record.size() <= hash % unit_bytes) return;
        count(hash, row.record.size());
    }
    void count(std::uint64_t hash, std::uint64_t bytes) {
        if (!counted_.emplace(hash, bytes).second) return;
        bytes_ += bytes_for(bytes);
        rows_ += rows_for(bytes);
    }

    std::uint64_t seed_;
    boost::unordered_flat_map<std::uint64_t, std::uint64_t> counted_;
    std::uint64_t bytes_ = 0;
    std::uint64_t rows_ = 0;
};

}  // namespace gavel::persistence
