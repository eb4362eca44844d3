#include <gmock/gmock.h>

#include <algorithm>
#include <cstdint>

#include "base/prng.h"
#include "driver.h"

namespace gavel::statemachine {
namespace {

struct RequestWindowTest : testing::Test {
    static constexpr std::uint64_t size = 12;
    Driver driver{{.request_window = size}};

    void upgrade(RequestId request = {}) {
        driver.run({.request = request, .command = RaiseLevel{request_window_level, 1}});
        ASSERT_EQ(driver.machine().globals().level, request_window_level);
    }
    static bool executes(Driver& on, RequestId request) {
        Entry entry = put_entry("a", "");
        entry.request = request;
        return !on.run(entry).events.empty();
    }
    bool executes(RequestId request) { return executes(driver, request); }
    bool has_request_rows() const {
        return std::ranges::any_of(
            driver.stored(), [](const auto& row) { return row.first.table == Table::requests; });
    }
};

TEST_F(RequestWindowTest, ExecutesARequestOnceAlsoAfterARestartAndStoresNoRow) {
    upgrade();

    EXPECT_TRUE(executes({1, 1, 5}));
    EXPECT_FALSE(executes({1, 1, 5}));
    driver.restart();

    EXPECT_FALSE(executes({1, 1, 5}));
    EXPECT_TRUE(executes({1, 1, 4}));
    EXPECT_FALSE(has_request_rows());
}

TEST_F(RequestWindowTest, ExecutesANumberThatReusesTheBitOfAnOlderOne) {
    upgrade();
    EXPECT_TRUE(executes({1, 1, 3}));
    EXPECT_TRUE(executes({1, 1, size}));
    EXPECT_TRUE(executes({1, 1, 4 + size}));

    EXPECT_TRUE(executes({1, 1, 3 + size}));
    EXPECT_FALSE(executes({1, 1, 3}));
    EXPECT_FALSE(executes({1, 1, size}));
}

TEST_F(RequestWindowTest, RemembersTheRequestsFromBeforeTheUpgrade) {
    for (const RequestId request : {RequestId{1, 1, 3}, {1, 2, 1}, {1, 2, 4}, {2, 1, 7}})
        EXPECT_TRUE(executes(request));

    upgrade({1, 2, 5});

    EXPECT_FALSE(has_request_rows());
    for (const RequestId request : {RequestId{1, 1, 3}, {1, 2, 1}, {1, 2, 4}, {1, 2, 5}, {2, 1, 7}})
        EXPECT_FALSE(executes(request));
    EXPECT_TRUE(executes({1, 2, 3}));
}

TEST_F(RequestWindowTest, IsDroppedWithItsMember) {
    upgrade();
    EXPECT_TRUE(executes({2, 1, 1}));

    driver.run(ChangeMembers{1, {RemoveMember{2}}});
    for (std::uint64_t slot = 0; slot <= driver.machine().globals().alpha; ++slot) driver.noop();

    EXPECT_FALSE(executes({2, 1, 1}));
    EXPECT_THAT(driver.machine().globals().request_windows, testing::IsEmpty());
}

TEST_F(RequestWindowTest, OfAnotherSizeIsRejectedOnLoad) {
    upgrade();
    Globals globals = driver.machine().globals();
    globals.request_windows = {{.member = 1, .executed = "\x01"}};
    Machine machine(driver.machine().limits(), 1, {});
    for (const auto& [key, value] : driver.stored()) machine.load({key, value});

    EXPECT_FALSE(machine.finish_load(globals));
}

TEST_F(RequestWindowTest, ExecutesTheSameRequestsAsTheRowsOfLevel8) {
    Prng prng(1);
    Driver with_rows{{.request_window = size}};
    std::uint64_t boot = 2, newest = size;
    int executed = 0;
    for (int step = 0; step < 3'000; ++step) {
        if (step == 500) upgrade();
        if (prng.chance(1)) {
            ++boot;
            newest = size;
        }
        newest += prng.chance(3) ? prng.below(2 * size) : prng.below(2);
        const RequestId request{static_cast<MemberNumber>(prng.below(3)),
                                boot - (prng.chance(5) ? 1 : 0), newest + 3 - prng.below(size + 4)};

        const bool is_new = executes(with_rows, request);
        ASSERT_FALSE(is_new && driver.machine().has_executed(request)) << step;
        ASSERT_EQ(executes(request), is_new) << step;
        if (is_new && request.member != 0) {
            ASSERT_TRUE(driver.machine().has_executed(request)) << step;
            ++executed;
        }
    }
    EXPECT_GT(executed, 500);
    EXPECT_LT(executed, 1'800);
}

}  // namespace
}  // namespace gavel::statemachine
