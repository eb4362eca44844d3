#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

namespace gavel {

// The range may extend beyond one object, so this takes an integer instead of a pointer.
[[gnu::always_inline]] inline void prefetch_addresses(std::uintptr_t first, std::size_t bytes) {
    constexpr std::size_t line_bytes = 64;
    // NOLINTBEGIN(performance-no-int-to-ptr)
    for (std::size_t at = 0; at < bytes; at += line_bytes)
        __builtin_prefetch(reinterpret_cast<const void*>(first + at));
    __builtin_prefetch(reinterpret_cast<const void*>(first + bytes - 1));
    // NOLINTEND(performance-no-int-to-ptr)
}

// Asks the processor to load these bytes into its cache. Nothing is read, so `first` may be null.
[[gnu::always_inline]] inline void prefetch(const void* first, std::size_t bytes) {
    if (first != nullptr) prefetch_addresses(reinterpret_cast<std::uintptr_t>(first), bytes);
}

// Prefetches an object from std::make_shared, including the reference counts that precede it.
template <class T>
[[gnu::always_inline]] inline void prefetch_shared(const std::shared_ptr<T>& object) {
    constexpr std::size_t counts_bytes = 16;
    if (object == nullptr) return;
    prefetch_addresses(reinterpret_cast<std::uintptr_t>(object.get()) - counts_bytes,
                       counts_bytes + sizeof(T));
}

}  // namespace gavel
