#include "statemachine/keys/long_names.h"

#include <gtest/gtest.h>

#include <string>

#include "driver.h"
#include "statemachine/refounding.h"

namespace gavel::statemachine {
namespace {

// One command may delete two names of the greatest length.
class LongKeyNames : public testing::Test {
protected:
    LongKeyNames() { driver.run(RaiseLevel{long_names_level, 1}); }

    static std::string name(int number) {
        const std::string end = std::to_string(number);
        return "k/" + std::string(key_name_bytes_max - 2 - end.size(), 'x') + end;
    }
    void put_names(int count) {
        for (int i = 0; i < count; ++i) driver.put(name(i), "v");
    }

    Driver driver{{.deleted_at_once = 12}};
};

TEST(DeletionWeight, IsOneForEvery400BytesOfTheName) {
    EXPECT_EQ(deletion_weight(""), 1U);
    EXPECT_EQ(deletion_weight(std::string(400, 'k')), 1U);
    EXPECT_EQ(deletion_weight(std::string(401, 'k')), 2U);
    EXPECT_EQ(deletion_weight(std::string(2'048, 'k')), 6U);
}

TEST_F(LongKeyNames, CountSeveralTimesInEveryKindOfRecursiveDelete) {
    for (const Command& command :
         {Command(DeletePrefix{.key = "k"}),
          Command(Transact{.then = {DeleteOperation{"k", true}}}),
          Command(ConsulTransact{{{.verb = ConsulOperation::Verb::remove_tree, .key = "k/"}}})}) {
        put_names(2);
        driver.put("k/short", "v");

        EXPECT_EQ(driver.outcome(command), Outcome(TooMuch{TooMuch::What::keys_deleted}));
        EXPECT_EQ(driver.machine().key_count(), 3U);

        driver.run(DeleteKey{.key = "k/short"});
        driver.run(command);
        EXPECT_EQ(driver.machine().key_count(), 0U) << command.index();
    }
}

TEST_F(LongKeyNames, ArePrunedInSmallerBatches) {
    put_names(5);

    for (const std::size_t left : {3U, 1U, 0U}) {
        const Outcome outcome =
            driver.outcome(ConsulTransact{{{.verb = ConsulOperation::Verb::prune, .key = "k/"}}});

        EXPECT_EQ(
            outcome,
            Outcome(ConsulTransacted{{{ConsulTransacted::Verdict::done, left > 0 ? 1U : 0U}}}));
        EXPECT_EQ(driver.machine().key_count(), left);
    }
}

TEST_F(LongKeyNames, KeepTheirHistoryThroughARestartAndARecovery) {
    put_names(2);
    const Revision before = driver.machine().revision();
    driver.run(DeletePrefix{.key = "k"});
    driver.restart();

    EXPECT_EQ(driver.outcome(RollBack{.target = name(1), .to = before}), Outcome(RolledBack{1, 0}));

    const Machine& old = driver.machine();
    Refounding fresh =
        refound(old, old.revision() + 10, {.id = old.globals().next_member, .name = "new"},
                OldAccess::dropped);
    Machine recovered(old.limits(), fresh.globals.alpha, {});
    for (Row& row : fresh.rows) recovered.load(std::move(row));
    ASSERT_TRUE(recovered.finish_load(fresh.globals));
    EXPECT_EQ(recovered.key(name(0)), nullptr);
    ASSERT_NE(recovered.key(name(1)), nullptr);
    EXPECT_EQ(recovered.key(name(1))->value.view(), "v");
}

}  // namespace
}  // namespace gavel::statemachine
