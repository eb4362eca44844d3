#pragma once

#include <cstdint>

namespace gavel::proto {

// What one member durably knows of another.
struct Acquaintance {
    std::uint64_t incarnation{};  // Of its data directory, as first seen.
    std::uint64_t boot{};         // The highest that it showed,
    std::uint64_t run{};          // and the id of that run.
    std::uint64_t writes{};       // Of its log: the most that it said were durable in that run.
    // It said that it durably knows this member by its present directory: the handshake went
    // through in both directions.
    bool mutual{};
    bool operator==(const Acquaintance&) const = default;
};

}  // namespace gavel::proto
