#pragma once

#include <cstddef>
#include <functional>

namespace gavel::persistence {

// Numbered jobs that each have a parallel phase and a sequential phase. A start uses them to load
// the state.
struct ParallelJobs {
    std::size_t jobs{};
    std::size_t threads{};  // This is a maximum, and includes the calling thread.
    // This runs on any of the threads, for several jobs at once.
    std::function<void(std::size_t job)> prepare{};
    // This runs on the calling thread, in job order.
    std::function<void(std::size_t job)> finish{};
};

// Rethrows the exception of the lowest failed job, after the other threads have finished.
void run_in_parallel(const ParallelJobs& work);

}  // namespace gavel::persistence
