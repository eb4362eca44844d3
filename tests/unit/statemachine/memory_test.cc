#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <variant>

#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

class StateMemoryTest : public testing::Test {
protected:
    StateMemoryTest() {
        const std::uint64_t epoch = driver.machine().globals().epochs.back().number;
        driver.run(RaiseLevel{.level = newest_level, .epoch = epoch});
    }

    Outcome run(Command command, bool is_full = false) {
        return driver
            .run(Entry{.stamp = driver.now(),
                       .command = std::move(command),
                       .spares_room = is_full,
                       .caller = {.by = Caller::By::socket}})
            .outcome;
    }
    bool is_rejected_when_full(Command command) {
        return std::holds_alternative<StorageFull>(run(std::move(command), true));
    }
    std::uint64_t growth_by(Command command) {
        const std::uint64_t before = driver.machine().memory().total;
        run(std::move(command));
        EXPECT_EQ(driver.restored().memory(), driver.machine().memory());
        return driver.machine().memory().total - before;
    }
    static Command policy_of(std::size_t rules) {
        return ChangeAccess{.change = SetPolicy{{"p", {rules, {.name = std::string(2'000, 'r')}}}}};
    }

    Driver driver;
    const std::string text = std::string(4'000, 't');
};

TEST_F(StateMemoryTest, CountsTheTextsOfEachKindOfRowAtOnceAndAlikeAfterALoad) {
    const SessionId holder = driver.open();
    const SessionId waiter = driver.open();
    run(ChangeAccess{.change = EnableAccess{}});

    EXPECT_GT(growth_by(OpenSession{.ttl = 1'000, .metadata = text}), 4'000U);
    EXPECT_GT(growth_by(AcquireLock{.name = "l", .session = holder, .details = {text}}), 4'000U);
    EXPECT_GT(growth_by(AcquireLock{.name = "l", .session = waiter, .details = {text}, .wait = 9}),
              4'000U);
    EXPECT_GT(growth_by(PutKey{.key = text.substr(0, 2'000)}), 4'000U);
    EXPECT_GT(growth_by(SetQuota{text.substr(0, 2'000), {.keys = 9}}), 4'000U);
    EXPECT_GT(growth_by(policy_of(2)), 4'000U);
    EXPECT_GT(growth_by(SetSchema{.prefix = "s/", .text = text}),
              4'000 * (1 + compiled_bytes_per_schema_byte));
}

TEST_F(StateMemoryTest, FallsAgainWhenSessionsEndAndKeyHistoryIsShed) {
    const SessionId session = driver.open();
    driver.lock("l", session);
    driver.put("k", text);
    run(DeleteKey{.key = "k"});
    EXPECT_GT(driver.machine().memory().sessions, 0U);
    EXPECT_GT(driver.machine().memory().key_history, 4'000U);

    run(EndSession{.session = session}, true);

    EXPECT_EQ(driver.machine().memory().sessions, 0U);
    EXPECT_EQ(driver.machine().memory().key_history, 0U);
}

TEST_F(StateMemoryTest, DoesNotGrowByTheLabelsOfAKeyWhenItIsFull) {
    run(PutKey{.key = "k", .value = "1", .author = "ann"});

    EXPECT_TRUE(
        is_rejected_when_full(PutKey{.key = "k", .value = "2", .author = std::string(200, 'a')}));
    EXPECT_FALSE(is_rejected_when_full(
        PutKey{.key = "k", .value = "2", .author = "annabel@desk", .reason = "repair"}));
}

TEST_F(StateMemoryTest, DoesNotGrowByTheMetadataOfARepeatedWaitWhenItIsFull) {
    driver.lock("l", driver.open());
    AcquireLock wait{.name = "l", .session = driver.open(), .wait = 1'000};
    run(wait);
    EXPECT_FALSE(is_rejected_when_full(wait));

    wait.details = {text};
    EXPECT_TRUE(is_rejected_when_full(wait));
}

TEST_F(StateMemoryTest, AdmitsOnlyPoliciesThatAreSmallOrNoLargerWhenItIsFull) {
    run(ChangeAccess{.change = EnableAccess{}});
    EXPECT_FALSE(is_rejected_when_full(policy_of(4)));
    EXPECT_TRUE(is_rejected_when_full(policy_of(32)));

    run(policy_of(32));
    EXPECT_FALSE(is_rejected_when_full(policy_of(31)));
}

}  // namespace
}  // namespace gavel::statemachine
