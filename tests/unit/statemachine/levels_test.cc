#include <gmock/gmock.h>

#include "statemachine/clocks.h"
#include "statemachine/refounding.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

class LevelTwo : public testing::Test {
protected:
    static constexpr DurationMs day = 86'400'000;
    static constexpr DurationMs decade = 3'650 * day;
    static constexpr TimeMs today = 1'700'000'000'000;

    const Globals& globals() const { return driver.machine().globals(); }
    std::uint64_t epoch() const { return globals().epochs.back().number; }
    void upgrade() { ASSERT_EQ(driver.outcome(RaiseLevel{2, epoch()}), Outcome(Done{})); }
    void tick(TimeMs stamp, std::optional<Reading> reading) {
        driver.run({.stamp = stamp, .command = PinMembers{}, .reading = reading});
    }
    bool is_repeated(TimeMs stamp, std::optional<Reading> reading) {
        return driver
            .run({.stamp = stamp,
                  .idempotency = IdempotencyKey{"once", 1},
                  .command = PutKey{.key = "k"},
                  .reading = reading})
            .repeated;
    }
    Outcome change(MemberChange one) {
        return driver.outcome(ChangeMembers{epoch(), {std::move(one)}});
    }
    // Two sessions share a lock. The one with a lock-delay of a minute expires, and the other one
    // 50 s later.
    Ptr<Lock> expire_two_sharers() {
        const std::array sessions{driver.open(60'000), driver.open(1'000)};
        for (const SessionId session : sessions) driver.share("l", session);
        for (DurationMs at = 0; const SessionId session : sessions) {
            driver.run({.stamp = today + at,
                        .command = ExpireSession{session, 0},
                        .reading = Reading{1, 1 + at}});
            at += 50'000;
        }
        return driver.machine().lock("l").value().lock;
    }

    Driver driver{{.versions_per_key = 2}};
};

TEST_F(LevelTwo, ChangesNoRowAndSurvivesARestart) {
    driver.put("k", "v");
    const auto rows = globals().rows_hash;
    upgrade();
    EXPECT_EQ(globals().rows_hash, rows);
    driver.restart();
    EXPECT_EQ(globals().level, 2U);
}

TEST_F(LevelTwo, IsRefusedWhenTheMembersHaveChangedOrAreChanging) {
    change(AddMember{"new", "new:1", 9});
    EXPECT_EQ(driver.outcome(RaiseLevel{2, 2}), Outcome(EpochMismatch{2}));
    while (globals().epochs.size() > 1) driver.noop();
    EXPECT_EQ(driver.outcome(RaiseLevel{2, 1}), Outcome(EpochMismatch{2}));
    EXPECT_EQ(globals().level, 1U);
    upgrade();
}

TEST_F(LevelTwo, AgesNothingByAStamp) {
    upgrade();
    driver.put("k", "old");
    EXPECT_FALSE(is_repeated(today, Reading{1, 1}));
    for (const DurationMs error : {day, -day, decade, -decade}) {
        EXPECT_TRUE(is_repeated(today + error, Reading{1, 2}));
        EXPECT_EQ(globals().time, today + error);
    }
    EXPECT_EQ(driver.machine().version_count(), 1U);
}

TEST_F(LevelTwo, ContinuesTheAgesOfLevelOneAlthoughItsTimeWasAhead) {
    driver.put("k", "old");
    EXPECT_FALSE(is_repeated(today + day, {}));
    upgrade();
    EXPECT_TRUE(is_repeated(today, Reading{1, 1}));
    EXPECT_EQ(globals().time, today);
    EXPECT_TRUE(is_repeated(today, Reading{1, day}));
    EXPECT_FALSE(is_repeated(today, Reading{1, day + 1}));
    tick(today, Reading{1, 30 * day + 1});
    EXPECT_EQ(driver.machine().version_count(), 1U);
}

TEST_F(LevelTwo, CountsOnlyTheTimeBetweenTwoCommandsOfOneLeader) {
    upgrade();
    const TimeMs before = globals().elapsed;
    tick(today, Reading{1, 100});
    tick(today, Reading{1, 130});
    tick(today, Reading{2, day});
    tick(today, Reading{2, day + 4});
    EXPECT_EQ(globals().elapsed - before, 34);

    for (const auto other : {std::optional(Reading{1, 9 * day}), std::optional<Reading>()}) {
        const Reading later{2, globals().reading.at + day};
        tick(today, other);
        tick(today, later);
    }
    EXPECT_EQ(globals().elapsed - before, 34);
}

TEST_F(LevelTwo, KeepsItsDateWithoutAStampAndAcrossASmallStepBack) {
    upgrade();
    for (const TimeMs stamp : {TimeMs{0}, today - step_back_ms_min + 1}) {
        tick(stamp, Reading{1, 1});
        EXPECT_EQ(globals().time, today);
    }
}

TEST_F(LevelTwo, KeepsItsDateAcrossALateCommandOfADeposedLeader) {
    upgrade();
    tick(today - day, {});
    EXPECT_EQ(globals().time, today);
    tick(today + day, Reading{2, 1});
    for (const auto late : {std::optional(Reading{1, 1}), std::optional<Reading>()}) {
        tick(today, late);
        EXPECT_EQ(globals().time, today + day);
    }
}

TEST_F(LevelTwo, KeepsTheLaterEndOfTwoLockDelays) {
    upgrade();
    const auto lock = expire_two_sharers();
    EXPECT_EQ(delay_left(*lock, globals().elapsed), 10'000);
}

TEST_F(LevelTwo, IsNotAppliedAtLevelOneWhereALongLockDelayRestarts) {
    EXPECT_EQ(expire_two_sharers()->delay, 60'000);
}

TEST_F(LevelTwo, LetsAJoiningMemberClaimOnlyWhatWasRegisteredForIt) {
    upgrade();
    const Member initial = globals().epochs.back().members.front();
    ASSERT_EQ(initial.incarnation, 0U);
    EXPECT_EQ(change(AddMember{initial.name, initial.peer_address, 9, false, 2}),
              Outcome(MembersRefused{MembersRefused::Reason::name_taken, initial.id}));

    const Outcome registered = change(AddMember{"new", "new:1"});
    EXPECT_EQ(change(AddMember{"new", "new:1", 9, false, 2}), registered);
    EXPECT_EQ(globals().epochs.back().members.back().incarnation, 9U);
}

TEST_F(LevelTwo, RefusesAJoiningMemberThatDoesNotSupportIt) {
    upgrade();
    EXPECT_EQ(change(AddMember{"new", "new:1", 9}),
              Outcome(MembersRefused{MembersRefused::Reason::old_program}));
}

TEST_F(LevelTwo, RecordsAnAddressAtOnceInEveryEpochAndKeepsThatOfARemovedMember) {
    upgrade();
    change(AddMember{"new", "new:1"});
    const MemberNumber joining = globals().epochs.back().members.back().id;
    EXPECT_EQ(change(SetAddress{1, "new:1"}),
              Outcome(MembersRefused{MembersRefused::Reason::address_taken, joining}));

    const Applied moved = driver.run(ChangeMembers{2, {SetAddress{1, "elsewhere:1"}}});

    EXPECT_EQ(std::get<MemberEvent>(moved.events.at(0).body).change, MemberEvent::Change::moved);
    ASSERT_EQ(globals().epochs.size(), 2U);
    for (const Epoch& each : globals().epochs)
        EXPECT_EQ(each.members[0].peer_address, "elsewhere:1");
    change(RemoveMember{joining});
    EXPECT_EQ(globals().removed.back().peer_address, "new:1");
}

TEST_F(LevelTwo, ReplacesOnlyAnExistingSchemaOrQuotaOnRequest) {
    upgrade();
    for (const bool exists : {false, true}) {
        const Outcome wanted = exists ? Outcome(Done{}) : PreconditionFailed{};
        EXPECT_EQ(driver.outcome(SetSchema{"a/", "{}", "", true}), wanted);
        EXPECT_EQ(driver.outcome(SetQuota{"a/", {.keys = 1}, true}), wanted);
        driver.run(SetSchema{"a/", "{}"});
        driver.run(SetQuota{"a/", {.keys = 1}});
    }
}

TEST_F(LevelTwo, RollsAPrefixBackBeyondTheHistoryOfItsEphemeralKeys) {
    const SessionId session = driver.open();
    driver.run(PutKey{.key = "app/busy", .session = session});
    const RollBack back{.target = "app/", .is_prefix = true, .to = driver.put("app/k", "old")};
    driver.put("app/k", "new");
    for (int i = 0; i < 4; ++i) driver.run(PutKey{.key = "app/busy", .session = session});
    EXPECT_TRUE(std::holds_alternative<RollBackRefused>(driver.outcome(back)));
    upgrade();
    EXPECT_EQ(driver.outcome(back), Outcome(RolledBack{.restored = 1}));
}

TEST_F(LevelTwo, StaysInARecoveredClusterWhoseBallotsRestart) {
    upgrade();
    tick(today, Reading{99, 5});
    const Globals fresh = refound(driver.machine(), 1'000, {.id = 9, .name = "n"}).globals;
    EXPECT_EQ(fresh.level, 2U);
    EXPECT_EQ(fresh.time, today);
    EXPECT_EQ(fresh.elapsed, globals().elapsed);
    EXPECT_EQ(fresh.reading, Reading{});
}

TEST_F(LevelTwo, LetsNoDirectoryClaimASecondMember) {
    upgrade();
    change(AddMember{"a", "a:1"});
    change(AddMember{"b", "b:1", 9, false, 2});
    const MemberNumber own = globals().epochs.back().members.back().id;
    EXPECT_EQ(change(AddMember{"a", "a:1", 9, false, 2}),
              Outcome(MembersRefused{MembersRefused::Reason::registered_otherwise, own}));
}

TEST_F(LevelTwo, ReportsAMoveThatComesWithANewRole) {
    upgrade();
    change(AddMember{"a", "a:1"});
    const MemberNumber id = globals().epochs.back().members.back().id;
    const Applied both =
        driver.run(ChangeMembers{epoch(), {SetRole{id, Role::voter}, SetAddress{id, "b:1"}}});
    ASSERT_EQ(both.events.size(), 2U);
    EXPECT_EQ(std::get<MemberEvent>(both.events[1].body).change, MemberEvent::Change::moved);
}

TEST_F(LevelTwo, GivesARecoveredClusterNoAddressesOfRemovedMembers) {
    upgrade();
    change(AddMember{"a", "a:1"});
    change(RemoveMember{globals().epochs.back().members.back().id});
    ASSERT_EQ(globals().removed.at(0).peer_address, "a:1");
    EXPECT_THAT(refound(driver.machine(), 1'000, {.id = 9, .name = "n"}).globals.removed,
                testing::Each(testing::Field(&RemovedMember::peer_address, "")));
}

}  // namespace
}  // namespace gavel::statemachine
