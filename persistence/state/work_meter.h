#pragma once

#include <cstdint>
#include <functional>

namespace gavel::persistence {

using Between = std::function<void()>;  // Called after some rows, again and again.

// Calls `between` after like amounts of work, be the rows small or large.
class WorkMeter {
public:
    explicit WorkMeter(const Between& between) : between_(between) {}

    void count_row(std::uint64_t bytes) {
        constexpr std::uint64_t row_work = 256;
        constexpr std::uint64_t work_between_calls = 128U << 10U;
        work_ += row_work + bytes;
        if (work_ < work_between_calls) return;
        work_ = 0;
        between_();
    }

private:
    const Between& between_;
    std::uint64_t work_ = 0;
};

}  // namespace gavel::persistence
