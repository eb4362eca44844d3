#pragma once

#include <cstdint>

namespace gavel::statemachine {

enum class Table : std::uint8_t;

// What a row adds to the sums over the whole state. One pass over its fields yields all numbers, so
// whatever is hashed is also counted.
struct RowMeasure {
    std::uint64_t hash{};
    // Estimates the bytes that the row takes in its table, with the indexes. This depends on the
    // compiler, so no outcome may depend on it.
    std::uint32_t memory{};
    std::uint32_t text_bytes{};  // Of the row's key and its texts, apart from the values of keys.
};

// The estimated memory of a state, in bytes.
struct StateMemory {
    std::uint64_t total{};
    // These are parts of the total.
    std::uint64_t key_history{};
    std::uint64_t sessions{};  // With their holds and waits.
    bool operator==(const StateMemory&) const = default;
};

struct RowSums {
    std::uint64_t hash{};
    StateMemory memory{};

    void add(Table table, RowMeasure row);
    void add(const RowSums& rows);
    void remove(Table table, RowMeasure row);
};

// A schema's memory includes so much for its compiled form, which suffices unless it has patterns.
inline constexpr std::uint64_t compiled_bytes_per_schema_byte = 4;

}  // namespace gavel::statemachine
