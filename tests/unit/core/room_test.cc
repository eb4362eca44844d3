#include <gmock/gmock.h>

#include "core/state/row_room.h"
#include "core/status_builder.h"
#include "statemachine/rows/rows.h"
#include "tests/support/alarms.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using statemachine::DeleteKey;
using statemachine::KeyDeleted;
using statemachine::KeyPut;
using statemachine::KeyValue;
using statemachine::SetQuota;
using statemachine::StorageFull;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

TEST(Room, IsSparedAtEveryMemberWhenTheLeadersDiskIsFull) {
    CoreCluster cluster(3);
    const auto leader = cluster.leader();
    const auto follower = cluster.follower();
    cluster.submit(follower, put("a", "12"));

    cluster.core(leader).spare_room(true);

    EXPECT_TRUE(cluster.outcome<StorageFull>(cluster.submit(follower, put("b", "1"))));
    EXPECT_TRUE(cluster.outcome<StorageFull>(cluster.submit(leader, put("b", "1"))));
    EXPECT_TRUE(cluster.outcome<KeyPut>(cluster.submit(follower, put("a", "1")))) << "smaller";
    EXPECT_TRUE(cluster.outcome<KeyDeleted>(cluster.submit(follower, DeleteKey{.key = "a"})));

    cluster.core(leader).spare_room(false);
    EXPECT_TRUE(cluster.outcome<KeyPut>(cluster.submit(follower, put("b", "1"))));
}

TEST(Room, IsSparedForAFollowerThatSaysThatItHasNone) {
    CoreCluster cluster(3);
    const auto leader = cluster.leader();
    const auto follower = cluster.follower();
    cluster.core(follower).spare_room(true);
    cluster.run_for(1'100);

    EXPECT_TRUE(cluster.outcome<StorageFull>(cluster.submit(leader, put("b", "1"))));
    EXPECT_THAT(cluster.core(leader).status().alarms,
                Contains(make_alarm_about(follower, AlarmCode::member_storage_full)));

    cluster.core(follower).spare_room(false);
    cluster.run_for(1'100);
    EXPECT_TRUE(cluster.outcome<KeyPut>(cluster.submit(leader, put("b", "1"))));
    EXPECT_THAT(cluster.core(leader).status().alarms, IsEmpty());
}

TEST(Room, IsSparedForNobodyWhoIsGone) {
    CoreCluster cluster(3);
    const auto leader = cluster.leader();
    const auto follower = cluster.follower();
    cluster.core(follower).spare_room(true);
    cluster.run_for(1'100);

    cluster.kill(follower);
    cluster.run_for(15'000);

    EXPECT_TRUE(cluster.outcome<KeyPut>(cluster.submit(leader, put("b", "1"))));
}

TEST(Room, OfWhatIsOnItsWayToTheDiskIsThatOfTheLatestValues) {
    CoreCluster cluster(1);
    const auto leader = cluster.leader();
    Core& core = cluster.core(leader);
    core.take_state_batch();
    EXPECT_EQ(core.dirty_bytes(), 0U);
    const std::string large(100'000, 'v');
    cluster.submit(leader, put("a", large));
    const auto once = core.dirty_bytes();
    EXPECT_GE(once, 100'000U);

    cluster.submit(leader, put("a", large));
    const auto twice = core.dirty_bytes() - once;
    EXPECT_GE(twice, 100'000U) << "the segment with the old value";
    EXPECT_LE(twice, 118'000U) << "but the key only once";

    const auto batch = core.take_state_batch();
    EXPECT_EQ(batch.bytes, once + twice);
    EXPECT_EQ(core.dirty_bytes(), 0U);
}

TEST(Room, OfARowCountsItsPages) {
    const auto value = [](std::size_t size) {
        return std::make_shared<const KeyValue>(
            KeyValue{.key = "k", .value = Bytes(std::string(size, 'v'))});
    };
    const auto key = statemachine::key_row("k");
    EXPECT_GE(room_to_commit(key, value(1)), 4'096U);
    EXPECT_LE(room_to_commit(key, value(1)), 5'000U);
    EXPECT_EQ(room_to_commit(key, value(10'000)), 4'096U + 4'096U + 3 * 4'096U);
    EXPECT_EQ(room_to_commit(key, {}), 4'096U) << "what is gone was on a leaf";
    EXPECT_LT(room_to_commit(statemachine::history_row(1), {}), 4'096U);
}

TEST(Alarms, OfQuotasAreRaisedInTwoSteps) {
    CoreCluster cluster(1);
    const auto leader = cluster.leader();
    const auto alarms = [&] { return cluster.core(leader).status().alarms; };
    cluster.submit(leader, SetQuota{"app/", {.keys = 10}});
    for (int i = 0; i < 7; ++i) cluster.submit(leader, put("app/" + std::to_string(i), ""));
    EXPECT_THAT(alarms(), IsEmpty());

    cluster.submit(leader, put("app/7", ""));
    const AlarmValues quota{{"prefix", "app/"}, {"resource", "keys"}};
    EXPECT_THAT(alarms(), Contains(usage_alarm(AlarmCode::quota_usage, AlarmSeverity::warning, 8,
                                               10, quota)));

    cluster.submit(leader, put("app/8", ""));
    cluster.submit(leader, put("app/9", ""));
    EXPECT_THAT(alarms(), Contains(usage_alarm(AlarmCode::quota_usage, AlarmSeverity::critical, 10,
                                               10, quota)));

    cluster.submit(leader, SetQuota{"", {.keys = 11}});
    EXPECT_THAT(alarms(),
                Contains(usage_alarm(AlarmCode::cluster_quota_usage, AlarmSeverity::warning, 10, 11,
                                     {{"resource", "keys"}})));

    cluster.submit(leader, SetQuota{"app/", {.keys = 0}});
    EXPECT_THAT(alarms(), Contains(has_alarm_code(AlarmCode::cluster_quota_usage)));
    cluster.submit(leader, SetQuota{"", {}});
    EXPECT_THAT(alarms(), Not(Contains(has_alarm_code(AlarmCode::cluster_quota_usage))));
}

TEST(KeyHistory, IsShedByALeaderWhetherOrNotItRejectsWrites) {
    for (const bool rejects : {false, true}) {
        CoreCluster cluster(3);
        const auto leader = cluster.leader();
        for (const char* value : {"1", "2"}) cluster.submit(leader, put("a", value));
        ASSERT_EQ(cluster.core(leader).machine().version_count(), 1U);

        cluster.core(leader).spare_room(rejects);
        cluster.core(leader).shed_key_history(1);
        const auto created = cluster.submit(leader, put("b", "1"));

        EXPECT_EQ(cluster.core(leader).machine().version_count(), 0U);
        EXPECT_EQ(cluster.outcome<statemachine::KeyPut>(created).has_value(), !rejects);
    }
}

TEST(KeyHistory, IsShedInOneBatchThatIsNotRepeatedWhileItIsOpen) {
    CoreCluster cluster(3);
    const auto leader = cluster.leader();
    for (int i = 0; i < 305; ++i)
        cluster.submit(leader, put(std::to_string(i % 5), std::string(40'000, 'v')));
    ASSERT_EQ(cluster.core(leader).machine().version_count(), 300U);

    const std::uint64_t third = cluster.core(leader).machine().version_bytes() / 3;
    for (int call = 0; call < 2; ++call) cluster.core(leader).shed_key_history(third);
    cluster.run_for(100);
    EXPECT_EQ(cluster.core(leader).machine().version_count(), 300U - 4 * 27U)
        << "four steps of 1 MiB";

    cluster.core(leader).shed_key_history(1);
    cluster.run_for(100);
    EXPECT_EQ(cluster.core(leader).machine().version_count(), 300U - 5 * 27U);
}

TEST(KeyHistory, AtLevel8IsShedByTheSizeOfItsOldestVersionsAndNotOfTheAverage) {
    CoreCluster cluster(1, {}, {}, {}, {}, previous_level);
    const auto leader = cluster.leader();
    for (int i = 0; i < 3; ++i) cluster.submit(leader, put("large", std::string(200'000, 'v')));
    for (int i = 0; i < 305; ++i) cluster.submit(leader, put(std::to_string(i % 5), "v"));

    cluster.core(leader).shed_key_history(400'000);
    cluster.run_for(100);

    EXPECT_EQ(cluster.core(leader).machine().version_count(), 302U - 64U);
}

TEST(LowStorage, StopsTheGrowthOfPlainKeys) {
    CoreCluster cluster(3, {}, {}, {}, {.idempotency_keys = 10});
    const auto follower = cluster.follower();
    cluster.run_for(3'000);
    const auto is_put = [&](int key) {
        const auto result = cluster.submit(follower, put("k", "v"), 2'000,
                                           statemachine::IdempotencyKey{std::to_string(key), 1});
        return cluster.outcome<KeyPut>(result).has_value();
    };

    cluster.core(follower).on_low_storage(true);
    EXPECT_TRUE(is_put(0));
    for (int key = 1; key < 10; ++key) is_put(key);
    EXPECT_FALSE(is_put(10));

    cluster.core(follower).on_low_storage(false);
    EXPECT_TRUE(is_put(10));
}

TEST(Alarms, OfIdempotencyKeysComeBeforeTheyAreRefused) {
    CoreCluster cluster(1, {}, {}, {}, {}, statemachine::files_level);
    const auto leader = cluster.leader();
    const auto alarms = [&] { return cluster.core(leader).status().alarms; };
    auto put_keyed = [&, number = 0](int count) mutable {
        for (int i = 0; i < count; ++i) {
            core::Submission submission{.command = put("a", ""),
                                        .timeout = std::chrono::seconds(1)};
            submission.idempotency = {std::to_string(++number), 1};
            cluster.core(leader).submit(static_cast<std::uint64_t>(number) + 1'000'000,
                                        std::move(submission));
            if (number % 64 == 0) cluster.settle();
        }
        cluster.settle();
    };
    put_keyed(71'999);
    EXPECT_THAT(alarms(), IsEmpty());
    put_keyed(1);
    EXPECT_THAT(alarms(), ElementsAre(usage_alarm(AlarmCode::idempotency_table_usage,
                                                  AlarmSeverity::warning, 72'000, 90'000)));
    EXPECT_EQ(cluster.core(leader).status().idempotency_keys, 72'000U);
}

TEST(Alarms, AreNotRaisedWhereNothingMayBeAndNothingIs) {
    std::vector<Alarm> alarms;
    constexpr AlarmCode code = AlarmCode::state_size_usage;
    add_alarm_of_use(alarms, code, 0, 0);
    add_alarm_of_use(alarms, code, 79, 100);
    EXPECT_THAT(alarms, IsEmpty());
    add_alarm_of_use(alarms, code, 80, 100);
    add_alarm_of_use(alarms, code, 94, 100);
    add_alarm_of_use(alarms, code, 95, 100);
    EXPECT_THAT(alarms, ElementsAre(usage_alarm(code, AlarmSeverity::warning, 80, 100),
                                    usage_alarm(code, AlarmSeverity::warning, 94, 100),
                                    usage_alarm(code, AlarmSeverity::critical, 95, 100)));
}

TEST(Room, OfTheOthersIsThatOfAQuorumThatWasHeardLately) {
    CoreCluster cluster(3);
    cluster.leader();
    cluster.run_for(4'000);
    EXPECT_TRUE(cluster.core(1).others_can_go_on());

    cluster.core(2).on_overload(true);
    cluster.run_for(1'500);
    EXPECT_TRUE(cluster.core(1).others_can_go_on()) << "a busy disk is no full one";

    cluster.core(2).on_volume(VolumeState::short_of_room);
    cluster.run_for(10);
    EXPECT_FALSE(cluster.core(1).others_can_go_on());
    EXPECT_TRUE(cluster.core(2).others_can_go_on());

    cluster.kill(3);
    cluster.run_for(4'000);
    EXPECT_FALSE(cluster.core(2).others_can_go_on());
}

TEST(Room, BoundsTheBytesThatALeaderHasOpen) {
    CoreCluster cluster(3, {}, {.batch = 1});
    Core& leader = cluster.core(cluster.leader());
    leader.bound_open_bytes(1'500);

    for (std::uint64_t ticket = 1'000; ticket < 1'006; ++ticket) {
        leader.submit(ticket, {.command = put("k", std::string(1'000, 'v')),
                               .timeout = std::chrono::seconds(9)});
    }
    leader.end_turn();

    EXPECT_EQ(leader.replica().open_slots(), 2U);
    cluster.run_for(500);
    EXPECT_EQ(leader.machine().key("k")->version, 6U);
}

TEST(Room, ThatIsShortIsEnoughToSucceedALeaderThatCannotWrite) {
    CoreCluster cluster(3);
    const auto leader = cluster.leader();
    for (std::uint16_t id = 1; id <= 3; ++id)
        cluster.core(id).on_volume(VolumeState::short_of_room);
    cluster.run_for(3'000);
    ASSERT_EQ(cluster.leader(), leader);

    cluster.core(leader).on_volume(VolumeState::unwritable);
    cluster.run_for(100);

    EXPECT_NE(cluster.leader(), leader);
    EXPECT_TRUE(cluster.core(cluster.leader()).status().members.at(leader - 1U).stands_still);
}

}  // namespace
}  // namespace gavel::core
