#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace gavel {

// Starts to load memory into the processor's cache, and does not wait for it. A loop of prefetches
// waits for many cache misses at once, where the real work would wait for one after the other.
// The address need not be valid.
inline void prefetch(const void* start, std::size_t size = 1) {
    constexpr std::size_t line_bytes = 64;
    constexpr std::size_t bytes_max = 512;  // Beyond this, the processor notices the sequence.
    const std::size_t begin = reinterpret_cast<std::size_t>(start);  // NOLINT
    const std::size_t end = begin + std::min(size, bytes_max);
    for (std::size_t line = begin & ~(line_bytes - 1); line < end; line += line_bytes)
        __builtin_prefetch(reinterpret_cast<const void*>(line));  // NOLINT
}

inline void prefetch(std::string_view text) { prefetch(text.data(), text.size()); }

}  // namespace gavel
