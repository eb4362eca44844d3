#include "core/policy/disk_policy.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/alarms.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

// A running member that has written all of its state, on a disk without limits.
class DiskPolicyTest : public testing::Test {
protected:
    using Stall = DiskCondition::Stall;
    using Hold = DiskCondition::SnapshotHold;
    static constexpr std::uint64_t mib = 1ULL << 20;
    static constexpr DiskPolicy::Limits limits{};

    // The state's share of this volume is 250 MiB, and it is filling from 200 MiB.
    void use_of_1000_mib(std::uint64_t state_mib) {
        const std::uint64_t free = (1'000 - state_mib) * mib;
        disk.budget.space = {.log = {0, free, 1'000 * mib},
                             .state = {state_mib * mib, free, 1'000 * mib}};
        disk.budget.state_bytes = state_mib * mib;
    }
    void set_unwritten(std::uint64_t bytes) {
        disk.core->dirty_bytes = bytes;
        disk.core->unwritten_cost = bytes;
    }
    void fill_volume() {
        disk.log_waits_for_space = true;
        tick();
    }

    DiskState tick(std::uint64_t after_ms = 10) {
        disk.now = disk.now + after_ms;
        return policy.tick(disk).to;
    }
    DiskCondition condition() const { return policy.assess(disk); }
    DiskDecision decide(bool others_can_go_on = true) {
        return policy.decide(disk, counts, others_can_go_on);
    }
    bool drops(paxos::Message message) const {
        return policy.drops(proto::PeerMessage(std::move(message)), disk, paxos::Slot{100});
    }
    static paxos::Accept accept_of(std::uint64_t slot) {
        paxos::Accept accept{};
        accept.slot = {slot};
        return accept;
    }
    Status status(bool is_stopping = false) const {
        Status shown{.member_id = 1, .ready = true, .members = {{.member = {.id = 1}}}};
        shown.is_stopping = is_stopping;
        policy.add_to(shown, disk, corrupt_file);
        return shown;
    }
    std::vector<AlarmCode> alarms() const {
        std::vector<AlarmCode> codes;
        for (const Alarm& alarm : status().alarms) codes.push_back(alarm.code);
        return codes;
    }

    DiskPolicy policy;
    DiskObservation disk{
        .now = {1'000}, .applied = 100, .durable = 100, .log_oldest = 1, .core = CoreObservation{}};
    StateCounts counts{.key_bytes = 10 * mib};
    std::optional<std::string> corrupt_file;
};

TEST_F(DiskPolicyTest, RestrictsNothingOnAHealthyDisk) {
    EXPECT_EQ(tick(), DiskState::normal);

    const DiskDecision decision = decide();

    EXPECT_EQ(decision.volume, VolumeState::roomy);
    EXPECT_FALSE(decision.spares_room || decision.storage_is_low || decision.holds_back ||
                 decision.puts_snapshots_off);
    EXPECT_FALSE(drops(accept_of(500)) || drops(paxos::Prepare{}));
    EXPECT_TRUE(status().ready);
    EXPECT_THAT(alarms(), testing::IsEmpty());
}

TEST_F(DiskPolicyTest, FollowsAVolumeThatFillsAndIsFreedAgain) {
    use_of_1000_mib(199);
    EXPECT_EQ(tick(), DiskState::normal);
    use_of_1000_mib(200);
    EXPECT_EQ(tick(), DiskState::filling);
    use_of_1000_mib(250);
    EXPECT_EQ(tick(), DiskState::short_of_space);
    EXPECT_THAT(alarms(), testing::ElementsAre(AlarmCode::disk_space_insufficient));
    EXPECT_TRUE(status().ready);

    disk.state_waits_for_space = true;
    EXPECT_EQ(tick(), DiskState::full);

    disk.state_waits_for_space = false;
    use_of_1000_mib(10);
    EXPECT_EQ(tick(), DiskState::normal);
}

TEST_F(DiskPolicyTest, KeepsTheAlarmOfAnEstimateForThreeSeconds) {
    use_of_1000_mib(190);
    set_unwritten(60 * mib);
    EXPECT_FALSE(decide(false).spares_room) << "an estimate rejects no write";
    set_unwritten(0);

    EXPECT_EQ(tick(2'999), DiskState::filling);
    EXPECT_EQ(tick(1), DiskState::normal);
}

TEST_F(DiskPolicyTest, TakesAFullMemberOutOfVoting) {
    fill_volume();

    EXPECT_EQ(decide().volume, VolumeState::unwritable);
    EXPECT_TRUE(decide().holds_back);
    EXPECT_TRUE(condition().rejects_writes());
    EXPECT_TRUE(drops(accept_of(101)) && drops(paxos::LearnAnswer{}));
    EXPECT_TRUE(drops(paxos::Prepare{}) && drops(paxos::CanvassAnswer{}) &&
                drops(paxos::HandOver{}));
    EXPECT_FALSE(drops(paxos::Accepted{}));
    EXPECT_TRUE(policy.withholds(paxos::Message(paxos::Learn{})));
    EXPECT_FALSE(policy.withholds(paxos::Message(paxos::Accepted{})));
    EXPECT_FALSE(status().ready);
    EXPECT_TRUE(status().members[0].stands_still);
}

TEST_F(DiskPolicyTest, LeavesReadinessToTheShutdownOfAMemberThatIsStopping) {
    fill_volume();

    EXPECT_TRUE(status(true).not_ready_reason.empty());
}

TEST_F(DiskPolicyTest, ReportsOnceThatAFullMemberHasFallenBehind) {
    fill_volume();
    EXPECT_FALSE(condition().is_left_behind);

    disk.core->is_behind = true;

    EXPECT_TRUE(policy.tick(disk).fell_behind);
    EXPECT_FALSE(policy.tick(disk).fell_behind);
    EXPECT_TRUE(condition().is_left_behind);
}

TEST_F(DiskPolicyTest, CountsAsFullForFiveSecondsAfterAPeersStartFoundNoSpace) {
    policy.on_peer_start_written(false, disk.now);
    EXPECT_EQ(tick(4'999), DiskState::full);
    EXPECT_EQ(tick(1), DiskState::normal);

    policy.on_peer_start_written(false, disk.now);
    policy.on_peer_start_written(true, disk.now);
    EXPECT_EQ(tick(), DiskState::normal);
}

TEST_F(DiskPolicyTest, CannotWriteOnceAFileWasRemoved) {
    disk.budget.space.has_lost_file = true;

    EXPECT_EQ(tick(), DiskState::file_removed);
    EXPECT_TRUE(policy.cannot_write());
    EXPECT_THAT(alarms(), testing::ElementsAre(AlarmCode::data_file_removed));
}

TEST_F(DiskPolicyTest, HoldsValuesBackOnlyWhileMuchWaitsForABusyWriter) {
    use_of_1000_mib(10);
    set_unwritten(disk.budget.for_a_commit() + 1);
    EXPECT_FALSE(condition().holds_back);

    disk.state_is_idle = false;
    EXPECT_TRUE(decide().holds_back);
    EXPECT_TRUE(drops(accept_of(101)));
    EXPECT_FALSE(drops(paxos::Prepare{}));

    set_unwritten(disk.budget.for_a_commit());
    EXPECT_FALSE(condition().holds_back);
}

TEST_F(DiskPolicyTest, CountsReplayedCommandsUntilTheirCommitHasEnded) {
    disk.durable = 50;
    set_unwritten(700);
    policy.on_core_started(disk);
    EXPECT_EQ(policy.unwritten_weight(disk), 700U);

    disk.state_is_committing = true;
    set_unwritten(5);
    EXPECT_EQ(policy.unwritten_weight(disk), 705U);

    disk.durable = 100;
    EXPECT_EQ(policy.unwritten_weight(disk), 5U);
}

TEST_F(DiskPolicyTest, AcceptsOnlyTheNextValueIntoAFullLogThatCannotBeTruncated) {
    disk.log_is_nearly_full = true;
    EXPECT_TRUE(drops(accept_of(101))) << "a truncation will free space";

    disk.log_oldest = 101;
    EXPECT_FALSE(drops(accept_of(101)) || drops(paxos::LearnAnswer{}));
    EXPECT_TRUE(drops(accept_of(102)));
}

TEST_F(DiskPolicyTest, DropsValuesButNotPreparesWhileTheLogIsOverloaded) {
    disk.log_is_overloaded = true;

    EXPECT_TRUE(drops(accept_of(101)));
    EXPECT_FALSE(drops(paxos::Prepare{}));
    EXPECT_EQ(decide().volume, VolumeState::roomy);
}

TEST_F(DiskPolicyTest, ServesWithAStalledLogUntilItIsJammedAndBehind) {
    disk.log_is_stalled = disk.core->is_behind = true;
    EXPECT_EQ(condition().stall, Stall::stalled);
    EXPECT_EQ(decide().volume, VolumeState::unwritable);
    EXPECT_THAT(alarms(), testing::ElementsAre(AlarmCode::disk_stalled));
    EXPECT_TRUE(status().ready);

    disk.log_is_overloaded = true;
    EXPECT_EQ(condition().stall, Stall::jammed);
    EXPECT_TRUE(condition().is_left_behind);
    EXPECT_FALSE(status().ready);
}

TEST_F(DiskPolicyTest, TakesALongWaitForACommitForAStall) {
    disk.state_is_idle = false;
    set_unwritten(limits.unwritten_weight + 1);
    decide();

    tick(limits.stall_ms - 1);
    EXPECT_EQ(condition().stall, Stall::none);
    tick(1);
    EXPECT_EQ(condition().stall, Stall::jammed);

    disk.state_is_idle = true;
    decide();
    EXPECT_EQ(condition().stall, Stall::none);
}

TEST_F(DiskPolicyTest, RejectsGrowthForAShortVolumeOnlyIfTheOthersCannotGoOn) {
    use_of_1000_mib(250);
    EXPECT_FALSE(decide(false).spares_room) << "the alarm comes first";
    tick();

    EXPECT_FALSE(decide(true).spares_room);
    EXPECT_EQ(decide(true).volume, VolumeState::short_of_room);
    EXPECT_TRUE(decide(false).spares_room_changed);
    EXPECT_FALSE(decide(false).spares_room_changed);
    EXPECT_TRUE(decide(false).spares_room);
}

TEST_F(DiskPolicyTest, RejectsGrowthAtHalfOfTheSizeLimitAndWarnsBefore) {
    disk.budget.state_map_bytes = 1'600 * mib;
    disk.budget.state_bytes = 700 * mib;
    EXPECT_TRUE(decide().storage_is_low);
    EXPECT_FALSE(decide().spares_room || policy.needs_state_size(disk));

    set_unwritten(100 * mib);
    EXPECT_TRUE(policy.needs_state_size(disk));

    set_unwritten(0);
    disk.budget.state_bytes = 800 * mib;
    EXPECT_TRUE(decide().spares_room);
    EXPECT_TRUE(policy.needs_state_size(disk)) << "only a commit can end the rejection";
}

TEST_F(DiskPolicyTest, ShedsKeyHistoryForAVolumeThatCausesRejections) {
    use_of_1000_mib(260);
    counts.version_bytes = 100 * mib;
    tick();
    EXPECT_EQ(decide(true).excess_history, 0U) << "the others have space";

    const std::uint64_t excess = decide(false).excess_history;
    EXPECT_GT(excess, 10 * mib);
    EXPECT_LT(excess, 20 * mib);
    counts.version_bytes -= excess;
    EXPECT_EQ(decide(false).excess_history, 0U) << "only a commit shows what was freed";

    ++disk.durable;
    EXPECT_EQ(decide(false).excess_history, excess);
    use_of_1000_mib(249);
    EXPECT_EQ(decide(false).excess_history, 0U);
}

TEST_F(DiskPolicyTest, ShedsKeyHistoryForTheSizeLimit) {
    disk.budget.state_map_bytes = 640 * mib;
    disk.budget.state_bytes = 330 * mib;
    counts.version_bytes = 100 * mib;

    EXPECT_EQ(decide().excess_history, 20 * mib);
}

TEST_F(DiskPolicyTest, ShedsNoMoreKeyHistoryThanTheMemoryRequires) {
    policy.memory().observe({{MemoryLimit::Source::cgroup, 256 * mib}});  // The share is 80 MiB.
    counts.memory = {.total = 84 * mib - 1, .key_history = 40 * mib};
    counts.version_bytes = 20 * mib;

    EXPECT_EQ(decide().excess_history, 2 * mib);
}

TEST_F(DiskPolicyTest, RejectsGrowthAsSoonAsLocksFillTheMemoryWithoutWaitingForACommit) {
    CoreCluster cluster(1);
    Core& core = cluster.core(cluster.leader());
    policy.memory().observe({{MemoryLimit::Source::cgroup, 32 * mib}});  // The share is 4 MiB.
    const auto acquire = [&](int number) {
        statemachine::AcquireLocks several{.details = {'"' + std::string(4'000, 'm') + '"'},
                                           .ttl = 60'000};
        for (int i = 0; i < 64; ++i) several.locks.push_back({std::to_string(number * 64 + i)});
        policy.steer(core, disk);
        return cluster.submit(1, std::move(several));
    };

    int granted = 0;
    while (granted < 32 && cluster.outcome<statemachine::LockGranted>(acquire(granted))) ++granted;

    EXPECT_THAT(granted, testing::AllOf(testing::Ge(8), testing::Le(16)));
    EXPECT_TRUE(cluster.outcome<statemachine::StorageFull>(acquire(granted)));
}

TEST(UnwrittenCost, CoversTheNamesOfTheChangedRows) {
    CoreCluster cluster(1);
    Core& core = cluster.core(cluster.leader());
    cluster.run_for(1'000);
    statemachine::Transact puts;
    statemachine::Transact deletes;
    for (int i = 10; i < 74; ++i) {
        const std::string name = std::to_string(i) + std::string(2'046, 'n');
        puts.then.emplace_back(statemachine::PutOperation{.key = name, .value = "v"});
        deletes.then.emplace_back(statemachine::DeleteOperation{.key = name});
    }
    cluster.submit(1, puts);
    core.take_state_batch();

    cluster.submit(1, deletes);

    // The name is in the command and in the key's row. The segments are shared with the state.
    EXPECT_GT(core.unwritten_cost(), 64U * 2 * 2'048);
}

TEST_F(DiskPolicyTest, DoesNotRejectGrowthWhereThereIsNothingToDelete) {
    disk.budget.state_map_bytes = 2 * mib;
    disk.budget.state_bytes = mib;
    EXPECT_TRUE(decide().spares_room);

    counts = {};

    EXPECT_FALSE(decide().spares_room);
}

TEST_F(DiskPolicyTest, TreatsCriticalMemoryLikeAShortVolume) {
    const MemoryLimit exhausted{MemoryLimit::Source::cgroup, 1'000 * mib, 990 * mib};
    policy.memory().observe({exhausted});
    policy.memory().observe({exhausted});

    EXPECT_EQ(decide().volume, VolumeState::short_of_room);
    EXPECT_FALSE(decide(false).spares_room) << "this state is too small to matter";
    counts.memory.total = 100 * mib;
    EXPECT_TRUE(decide(false).spares_room);
    EXPECT_THAT(alarms(), testing::ElementsAre(AlarmCode::memory_exhausted));
}

TEST_F(DiskPolicyTest, PutsASnapshotOffWhileAWriteIsInProgress) {
    disk.core->has_snapshot = true;
    EXPECT_FALSE(decide().puts_snapshots_off);

    disk.state_is_idle = false;

    EXPECT_EQ(condition().snapshot, Hold::behind_a_write);
    EXPECT_TRUE(decide().puts_snapshots_off);
    EXPECT_FALSE(condition().stands_still());
    EXPECT_TRUE(condition().is_left_behind);
    EXPECT_THAT(alarms(), testing::ElementsAre(AlarmCode::snapshot_waiting_for_disk));
}

TEST_F(DiskPolicyTest, DoesNotTakeASnapshotsWaitForSpaceForAStall) {
    corrupt_file = "rows";
    disk.core = CoreObservation{.has_snapshot = true, .snapshot_fits = false};
    EXPECT_EQ(decide().volume, VolumeState::unwritable);

    tick(limits.stall_ms);

    EXPECT_EQ(condition().snapshot, Hold::for_space);
    EXPECT_THAT(alarms(), testing::ElementsAre(AlarmCode::state_file_corrupt,
                                               AlarmCode::snapshot_waiting_for_disk));
}

TEST_F(DiskPolicyTest, StandsStillUntilItHasMadeUpForAnAbandonedSnapshot) {
    policy.on_install_abandoned(200);
    EXPECT_EQ(tick(), DiskState::short_of_space);
    EXPECT_TRUE(condition().stands_still());
    EXPECT_FALSE(status().ready);

    disk.applied = 200;

    EXPECT_EQ(tick(), DiskState::normal);
    EXPECT_TRUE(status().ready);
}

TEST_F(DiskPolicyTest, DoublesThePatienceOfInstallationsUntilOneSucceeds) {
    for (const int seconds : {10, 20, 40, 80, 160, 160}) {
        EXPECT_EQ(policy.begin_install(100).count(), seconds);
        policy.on_install_abandoned(200);
    }
    policy.on_installed();
    EXPECT_EQ(policy.begin_install(100).count(), 10);

    policy.on_install_abandoned(200);
    EXPECT_EQ(policy.begin_install(200).count(), 10) << "the log has made up for it";
}

TEST_F(DiskPolicyTest, StaysShortOfSpaceUntilAnInstallationHasEnded) {
    disk.core.reset();
    disk.is_installing = disk.state_waits_for_space = true;
    EXPECT_EQ(tick(), DiskState::full);

    disk.state_waits_for_space = false;
    EXPECT_EQ(tick(), DiskState::short_of_space);

    disk.is_installing = false;
    EXPECT_EQ(tick(), DiskState::normal);
}

TEST_F(DiskPolicyTest, SteersAFullLeaderToHandOver) {
    CoreCluster cluster(3);
    const std::uint16_t first = cluster.leader();
    fill_volume();

    for (int ticks = 0; ticks < 500 && cluster.leader() == first; ++ticks) {
        disk.core = observe_core(cluster.core(first));
        policy.steer(cluster.core(first), disk);
        cluster.run_for(10);
    }

    EXPECT_NE(cluster.leader(), first);
}

}  // namespace
}  // namespace gavel::core
