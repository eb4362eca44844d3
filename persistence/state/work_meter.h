#pragma once

#include <cstdint>
#include <functional>

namespace gavel::persistence {

// A long write calls this regularly, so that the caller can throttle it.
using YieldHook = std::function<void()>;

// Calls `yield` after roughly equal amounts of work, whether the rows are small or large.
class WorkMeter {
public:
    explicit WorkMeter(const YieldHook& yield) : yield_(yield) {}

    void count_row(std::uint64_t bytes) {
        constexpr std::uint64_t row_work = 256;
        constexpr std::uint64_t work_between_calls = 128U << 10U;
        work_ += row_work + bytes;
        if (work_ < work_between_calls) return;
        work_ = 0;
        yield_();
    }

private:
    const YieldHook& yield_;
    std::uint64_t work_ = 0;
};

}  // namespace gavel::persistence
