#pragma once

#include <cstddef>
#include <memory>

namespace gavel {

// Has the processor fetch those bytes while it goes on. It reads nothing, so `first` may be null.
[[gnu::always_inline]] inline void prefetch(const void* first, std::size_t bytes) {
    constexpr std::size_t line_bytes = 64;
    if (first == nullptr || bytes == 0) return;
    const auto* begin = static_cast<const char*>(first);
    for (std::size_t at = 0; at < bytes; at += line_bytes) __builtin_prefetch(begin + at);
    __builtin_prefetch(begin + bytes - 1);
}

// The same for an object of std::make_shared, with the counts of its owners before it.
template <class T>
[[gnu::always_inline]] inline void prefetch_shared(const std::shared_ptr<T>& object) {
    constexpr std::size_t counts_bytes = 16;
    if (object == nullptr) return;
    prefetch(reinterpret_cast<const char*>(object.get()) - counts_bytes,  // NOLINT
             counts_bytes + sizeof(T));
}

}  // namespace gavel
