#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>

#include "base/hash.h"
#include "persistence/state/row_file.h"

namespace gavel::persistence {

// Estimates the size of the live rows, which excludes overwritten and deleted ones. Owned by
// StateStore and used on its writer thread.
//
// A commit does not know the size of the row that it replaces, and storing every size would cost 30
// MB per million keys. Therefore only large rows are all tracked. A small row is sampled by its
// name, with a probability proportional to its size, and then counts as `unit_bytes`. The standard
// error is sqrt(`unit_bytes` * total): 1.4 % at 10 MB, and 0.45 % at 100 MB.
class SizeEstimator {
public:
    static constexpr std::uint64_t unit_bytes = 2'048;

    // Clients choose the names, so the seed must be unknown to them.
    explicit SizeEstimator(std::uint64_t seed) : seed_(seed) {}

    // Records a row's latest value or its deletion. Recording it twice has no further effect.
    void record(const StoredRow& row) {
        const std::uint64_t hash = hash64(row.name, seed_);
        if (const auto old = counted_.find(hash); old != counted_.end()) {
            bytes_ -= bytes_for(old->second);
            counted_.erase(old);
        }
        record_new(row, hash);
    }
    // This is faster than record(), but requires a row that has not been recorded before.
    void record_new(const StoredRow& row) { record_new(row, hash64(row.name, seed_)); }
    SizeEstimator blank() const { return SizeEstimator(seed_); }
    // `other` must come from blank() and must have recorded different rows.
    void add(const SizeEstimator& other) {
        for (const auto& [hash, bytes] : other.counted_) count(hash, bytes);
    }
    void clear() { *this = blank(); }

    std::uint64_t bytes() const { return bytes_; }

private:
    // Returns how many bytes a sampled row of that size represents.
    static std::uint64_t bytes_for(std::uint64_t size) { return std::max(size, unit_bytes); }

    void record_new(const StoredRow& row, std::uint64_t hash) {
        if (row.is_deleted || row.record.size() <= hash % unit_bytes) return;
        count(hash, row.record.size());
    }
    void count(std::uint64_t hash, std::uint64_t bytes) {
        if (counted_.emplace(hash, bytes).second) bytes_ += bytes_for(bytes);
    }

    std::uint64_t seed_;
    boost::unordered_flat_map<std::uint64_t, std::uint64_t> counted_;
    std::uint64_t bytes_ = 0;
};

}  // namespace gavel::persistence
