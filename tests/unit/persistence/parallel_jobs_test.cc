#include "persistence/state/row_reading.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <numeric>
#include <stdexcept>
#include <thread>
#include <vector>

namespace gavel::persistence {
namespace {

TEST(ParallelJobs, PreparesEachJobOnceAndFinishesThemInOrderHere) {
    for (const std::size_t threads : {0U, 1U, 2U, 5U}) {
        for (const std::size_t jobs : {0U, 1U, 3U, 500U}) {
            std::vector<int> prepared(jobs);
            std::vector<std::size_t> finished;
            const auto here = std::this_thread::get_id();

            run_in_parallel({jobs, threads, [&](std::size_t job) { ++prepared[job]; },
                             [&](std::size_t job) {
                                 EXPECT_EQ(prepared[job], 1);
                                 EXPECT_EQ(std::this_thread::get_id(), here);
                                 finished.push_back(job);
                             }});

            std::vector<std::size_t> all(jobs);
            std::iota(all.begin(), all.end(), 0);
            EXPECT_EQ(finished, all);
        }
    }
}

TEST(ParallelJobs, ThrowsForTheFirstJobThoughALaterOneFailsSooner) {
    std::promise<void> later_fails;
    const auto prepare = [&](std::size_t job) {
        if (job == 4) {
            later_fails.set_value();
            throw std::length_error("later");
        }
        if (job != 3) return;
        EXPECT_EQ(later_fails.get_future().wait_for(std::chrono::seconds(60)),
                  std::future_status::ready);
        throw std::range_error("first");
    };
    std::size_t finished = 0;

    EXPECT_THROW(run_in_parallel({9, 2, prepare, [&](std::size_t) { ++finished; }}),
                 std::range_error);

    EXPECT_EQ(finished, 3U);
}

TEST(ParallelJobs, ThrowsWhatTheFinishThrows) {
    const auto finish = [](std::size_t) { throw std::range_error("no memory"); };

    EXPECT_THROW(run_in_parallel({1'000, 3, [](std::size_t) {}, finish}), std::range_error);
}

}  // namespace
}  // namespace gavel::persistence
