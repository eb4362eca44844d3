#include <gmock/gmock.h>

#include "driver.h"
#include "statemachine/trees/tags.h"

namespace gavel::statemachine {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Driver tree_driver(Limits limits = {}) {
    Driver driver(limits);
    driver.run(RaiseLevel{tree_level, 1});
    return driver;
}

ApplyTree tree_with(std::vector<PutOperation> puts, bool prunes = true) {
    return {.prefix = "a/", .puts = std::move(puts), .prunes = prunes};
}

RollBack tree_back_to(Revision revision) {
    return {.target = "a/", .is_prefix = true, .to = revision};
}

std::size_t staged_rows(const Driver& driver) {
    return static_cast<std::size_t>(std::ranges::count_if(
        driver.stored(), [](const auto& row) { return row.first.table == Table::staged; }));
}

TEST(ApplyTree, WritesOnlyTheDifferencesAtOneRevision) {
    Driver driver = tree_driver();
    for (const char* key : {"a", "a/changed", "a/gone", "a/same", "a2/x"}) driver.put(key, "1");
    driver.run(PutKey{.key = "a/session", .session = driver.open()});
    const ApplyTree tree = tree_with({{"a/changed", "2"}, {"a/new", "1"}, {"a/same", "1"}});

    const Applied applied = driver.run(tree);

    EXPECT_EQ(applied.outcome, (Outcome{TreeApplied{1, 1, 1, 1}}));
    EXPECT_THAT(lines(applied.events),
                ElementsAre("0 put a/changed", "1 delete a/gone", "2! put a/new"));
    EXPECT_THAT(driver.run(tree).events, IsEmpty());
}

TEST(ApplyTree, DeletesNothingWithoutPrune) {
    Driver driver = tree_driver();
    driver.put("a/other", "1");
    EXPECT_EQ(driver.outcome(tree_with({{"a/x", "1"}}, false)), Outcome{TreeApplied{.created = 1}});
    EXPECT_NE(driver.machine().key("a/other"), nullptr);
}

TEST(ApplyTree, RefusesToOverwriteAnEphemeralKey) {
    Driver driver = tree_driver();
    driver.run(PutKey{.key = "a/y", .session = driver.open()});
    EXPECT_EQ(driver.outcome(tree_with({{"a/x", "1"}, {"a/y", "1"}})),
              (Outcome{RollBackRefused{RollBackRefused::Reason::ephemeral, "a/y"}}));
    EXPECT_EQ(driver.machine().key("a/x"), nullptr);
}

TEST(ApplyTree, RefusesIfAKeyWasDeletedSinceThePlan) {
    Driver driver = tree_driver();
    ApplyTree tree = tree_with({{"a/x", "1"}});
    tree.if_as_at = driver.put("a/y", "1");
    driver.put("b", "1");
    EXPECT_TRUE(std::holds_alternative<TreeApplied>(driver.machine().look(tree).outcome));
    driver.run(DeleteKey{.key = "a/y"});
    EXPECT_EQ(driver.outcome(tree),
              (Outcome{RollBackRefused{RollBackRefused::Reason::changed, "a/y"}}));
}

TEST(ApplyTree, AndItsUndoingIgnoreABusyEphemeralKey) {
    Driver driver = tree_driver({.versions_per_key = 2});
    const PutKey heartbeat{.key = "a/heartbeat", .session = driver.open()};
    driver.run(heartbeat);
    const Revision applied = driver.run(tree_with({{"a/x", "1"}})).revision;
    for (int i = 0; i < 5; ++i) driver.run(heartbeat);

    RollBack undo = tree_back_to(applied - 1);
    undo.if_as_at = applied;
    EXPECT_EQ(driver.outcome(undo), Outcome{RolledBack{.deleted = 1}});
}

TEST(ApplyTree, IsRefusedUnlessOneRollbackCanUndoIt) {
    Driver driver = tree_driver({.tree_keys = 2, .tree_bytes = 10});
    const Outcome too_large = TooMuch{TooMuch::What::tree_size};
    EXPECT_EQ(driver.outcome(tree_with({{"a/1"}, {"a/2"}, {"a/3"}})), too_large);
    EXPECT_EQ(driver.outcome(tree_with({{"a/1", "123456"}, {"a/2", "12345"}})), too_large);

    const Revision full = driver.run(tree_with({{"a/1", "12345"}, {"a/2", "12345"}})).revision;
    const ApplyTree other = tree_with({{"a/3", "12345"}, {"a/4", "12345"}});
    EXPECT_EQ(driver.outcome(other), (Outcome{TreeApplied{.created = 2, .deleted = 2}}));
    EXPECT_EQ(driver.outcome(tree_back_to(full)), (Outcome{RolledBack{2, 2}}));

    driver.put("a/1", "123456");
    EXPECT_EQ(driver.outcome(other), Outcome{TooMuch{TooMuch::What::undo_size}});
    driver.put("a/1", "");
    driver.put("a/5", "");
    EXPECT_EQ(driver.outcome(other), Outcome{TooMuch{TooMuch::What::undo_size}});
}

TEST(ApplyTree, UsesItsStagedPartsOnceAlsoAfterARestart) {
    Driver driver = tree_driver();
    ApplyTree tree = tree_with({{"a/2", "2"}});
    tree.parts = {driver.run(StagePuts{"a/", {{"a/1", "1"}}}).revision};
    EXPECT_EQ(driver.machine().key("a/1"), nullptr);
    driver.restart();

    EXPECT_EQ(driver.outcome(tree), Outcome{TreeApplied{.created = 2}});
    EXPECT_EQ(staged_rows(driver), 0U);
    EXPECT_EQ(driver.outcome(tree), Outcome{LimitReached{LimitReached::What::staged_time}});
    EXPECT_NE(driver.machine().key("a/1"), nullptr) << "a missing part must not prune its keys";
}

TEST(ApplyTree, CannotUseAPartOfAnotherPrefix) {
    Driver driver = tree_driver();
    ApplyTree tree = tree_with({});
    tree.parts = {driver.run(StagePuts{"b/", {{"b/1", "1"}}}).revision};
    EXPECT_EQ(driver.outcome(tree), Outcome{LimitReached{LimitReached::What::staged_time}});
    EXPECT_EQ(staged_rows(driver), 1U);
}

TEST(StagedParts, AreBoundedAndFreedWhenDiscardedOrAbandoned) {
    Driver driver = tree_driver({.staged_bytes = 100, .staged_ms = 1'000});
    std::uint64_t requests = 1'000;
    const auto run_at = [&](DurationMs at, Command command) {
        return driver.run(Entry{.request = {1, 1, ++requests},
                                .stamp = driver.now(),
                                .command = std::move(command),
                                .reading = Reading{1, at}});
    };
    const StagePuts part{"a/", {{"a/1", std::string(40, 'v')}}};
    const Revision first = run_at(1, part).revision;
    EXPECT_EQ(run_at(1, part).outcome, Outcome{LimitReached{LimitReached::What::staged_bytes}});
    run_at(1, DiscardPuts{"a/", {first}});
    EXPECT_EQ(run_at(1, part).outcome, Outcome{Done{}});
    run_at(1'000, PutKey{.key = "b"});
    EXPECT_EQ(staged_rows(driver), 1U);
    run_at(1'001, PutKey{.key = "b"});
    EXPECT_EQ(staged_rows(driver), 0U);
}

TEST(Tag, KeepsItsValuesAfterTheHistoryHasLostThem) {
    Driver driver =
        tree_driver({.versions_per_key = 2, .version_bytes = 2'000, .segment_bytes = 300});
    driver.put("a/gone", "1");
    const Revision tagged = driver.put("a/x", "1");
    driver.run(SetTag{"good", "a/"});
    driver.run(DeleteKey{.key = "a/gone"});
    for (int i = 0; i < 200; ++i) driver.put("a/x", std::string(100, 'v'));
    driver.put("a/new", "1");
    driver.restart();
    const Machine& state = driver.machine();
    ASSERT_TRUE(state.keys_at("a/", {}, 9, tagged + 1).forgotten);

    EXPECT_EQ(state.key_at("a/x", tagged).value->value, "1");
    const KeysAt first = state.keys_at("a/", {}, 1, tagged);
    EXPECT_TRUE(first.more);
    EXPECT_FALSE(state.keys_at("a/", first.last, 1, tagged).more);
    EXPECT_THAT(lines(driver.run(tree_back_to(tagged)).events),
                ElementsAre("0 put a/gone", "1 delete a/new", "2! put a/x"));

    driver.run(RemoveTag{"good", "a/"});
    EXPECT_FALSE(state.key_at("a/x", tagged).known);
}

TEST(Tag, HasNoPermanentKeyWhereItHadAnEphemeralOne) {
    Driver driver = tree_driver();
    const SessionId session = driver.open();
    const Revision tagged = driver.run(PutKey{.key = "a/x", .session = session}).revision;
    driver.run(SetTag{"v", "a/"});
    driver.run(EndSession{session});
    driver.put("a/x", "1");
    EXPECT_EQ(driver.outcome(tree_back_to(tagged)), Outcome{RolledBack{.deleted = 1}});
}

TEST(Tag, IsFoundByTheLongestPrefixAndReplacedOnlyOnRequest) {
    Driver driver = tree_driver();
    const Revision first = driver.put("a/b/x", "1");
    driver.run(SetTag{"v", "a/"});
    driver.run(SetTag{"v", "a/b/"});
    const Tags& tags = driver.machine().tags();
    EXPECT_EQ(tags.named("v", "a/b/x")->prefix, "a/b/");
    EXPECT_EQ(tags.named("v", "a/bc")->revision, first);
    EXPECT_EQ(tags.named("v", "a"), nullptr);

    const Revision second = driver.put("a/y", "1");
    EXPECT_EQ(driver.outcome(SetTag{"v", "a/"}),
              (Outcome{TagRefused{TagRefused::Reason::exists, "v", "a/"}}));
    driver.run(SetTag{"v", "a/", second, true});
    EXPECT_EQ(tags.named("v", "a/")->keys, 2U);
    EXPECT_EQ(driver.outcome(SetTag{"v", "typo/"}), Outcome{KeyNotFound{}});
    EXPECT_EQ(driver.outcome(RemoveTag{"v", "a/b/c/"}), Outcome{RuleNotFound{}});
}

TEST(Tag, CountsAgainstTheQuotaUntilItIsRemoved) {
    Driver driver = tree_driver();
    driver.put("a/x", "1234567");
    driver.run(SetTag{"one", "a/"});
    driver.run(SetQuota{"a/", {.bytes = 2'077}});
    driver.restart();
    EXPECT_EQ(driver.outcome(SetTag{"two", "a/"}),
              (Outcome{QuotaExceeded{QuotaExceeded::What::bytes, "a/", 2'077, 1'044, 1'034}}));
    EXPECT_TRUE(std::holds_alternative<TagSet>(driver.outcome(SetTag{"one", "a/", {}, true})));
    driver.run(RemoveTag{"one", "a/"});
    EXPECT_TRUE(std::holds_alternative<TagSet>(driver.outcome(SetTag{"two", "a/"})));
}

TEST(Tag, PreventsAnErasureThatWouldLeaveItsCopyOfASecret) {
    Driver driver = tree_driver();
    driver.put("a/secret", "old");
    driver.run(SetTag{"v", "a/"});
    EXPECT_EQ(driver.outcome(ErasePast{"a/secret"}), Outcome{PastErased{0}});
    driver.put("a/secret", "new");
    EXPECT_EQ(driver.outcome(ErasePast{"a/secret"}),
              (Outcome{TagRefused{TagRefused::Reason::keeps_value, "v", "a/"}}));
    driver.run(RemoveTag{"v", "a/"});
    EXPECT_EQ(driver.outcome(ErasePast{"a/secret"}), Outcome{PastErased{1}});
}

}  // namespace
}  // namespace gavel::statemachine
