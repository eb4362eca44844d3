#pragma once

#include <cstddef>
#include <functional>

namespace gavel::persistence {

// Numbered jobs of a start, each in two parts.
struct SharedWork {
    std::size_t jobs{};
    std::size_t threads{};  // At most, with the caller's.
    // On any of the threads, and several at once.
    std::function<void(std::size_t job)> prepare{};
    // On the caller's thread, in the order of the numbers.
    std::function<void(std::size_t job)> finish{};
};

// What the first job in that order throws is thrown here, once the other threads have ended.
void share_work(const SharedWork& work);

}  // namespace gavel::persistence
