#include "daemon/node/local_member.h"

#include <gmock/gmock.h>

#include <map>

#include "core/core.h"
#include "proto/codec.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::daemon {
namespace {

class LogReplay : public testing::Test {
protected:
    using Machine = statemachine::Machine;
    static constexpr paxos::Ballot ballot{.round = 1, .member = {1}};
    static constexpr statemachine::TimeMs stamp = 1'700'000'000'000;

    static Machine blank() { return {{}, 8, {{.id = 1}, {.id = 2}, {.id = 3}}}; }
    static statemachine::Entry first_entry() {
        return {.stamp = stamp, .command = statemachine::LeaderStart{1}};
    }
    static Machine stored() {
        Machine machine = blank();
        machine.apply(Slot{1}, first_entry());
        return machine;
    }

    static paxos::Value value_in(std::uint64_t slot) {
        if (slot % 11 == 0) return {};
        const std::string key = "k" + std::to_string(slot % 500);
        statemachine::Entry entry{.request = {1, 1, slot}, .stamp = stamp};
        entry.command = statemachine::PutKey{.key = key, .value = std::string(slot % 200, 'v')};
        if (slot % 7 == 0) entry.command = statemachine::DeleteKey{.key = key};
        return {Bytes(proto::encode(entry))};
    }
    void write(const std::vector<paxos::Record>& records) {
        log.commit(records);
        log.settle();
    }
    void accept(std::uint64_t last, std::uint64_t chosen) {
        std::vector<paxos::Record> records;
        for (std::uint64_t slot = 1; slot <= last; ++slot)
            records.emplace_back(paxos::AcceptRecord{{slot}, {ballot, value_in(slot)}});
        records.emplace_back(paxos::PrefixRecord{{chosen}});
        write(records);
    }

    std::uint64_t replays_through(const std::set<paxos::Slot>& skipped = {}) {
        Machine machine = stored();
        const auto replayed = replay_log(log, machine, skipped);
        EXPECT_EQ(replayed.slots + 1, machine.revision());
        return machine.revision();
    }
    core::Core core_of(Machine machine, core::Replayed replayed) {
        const paxos::Durable durable = log.recover({machine.revision()}, {}).value();
        return {{.self = {2}, .boot = 1, .seed = 1},
                std::move(machine),
                durable,
                paxos::Tick{1'000},
                stamp,
                std::move(replayed)};
    }
    static auto unwritten_of(core::Core& core) {
        std::map<statemachine::RowKey, std::string> rows;
        core::StateBatch batch = core.take_state_batch();
        for (std::size_t at = 0; at < batch.rows.size(); ++at) {
            const auto& [key, value] = batch.rows[at];
            rows[key] =
                std::holds_alternative<std::monostate>(value) ? "gone" : proto::encode(value);
        }
        return rows;
    }
    static proto::MemberReport report_of(core::Core& core) {
        core.tick(paxos::Tick{2'000}, stamp);
        const core::Turn turn = core.end_turn();
        for (const auto& [to, message] : turn.at_once) {
            if (const auto* report = std::get_if<proto::MemberReport>(&message)) return *report;
        }
        return {};
    }

    persistence::ScratchFolder scratch;
    persistence::Identity identity{.cluster_id = "00c0ffee",
                                   .name = "n2",
                                   .member = 2,
                                   .incarnation = 1,
                                   .alpha = 8,
                                   .format_level = statemachine::first_level};
    persistence::LogStore log =
        persistence::LogStore::open({scratch.path() / "n2", 64U << 20U}, identity).value();
};

TEST_F(LogReplay, LeavesACoreAsIfItHadExecutedEverythingItself) {
    accept(10'005, 10'000);
    Machine machine = stored();

    core::Replayed replayed = replay_log(log, machine, {});

    ASSERT_EQ(machine.revision(), 10'000U);
    EXPECT_FALSE(replayed.disk_lacks_bootstrap);
    core::Core with_replay = core_of(std::move(machine), std::move(replayed));
    core::Core without_replay = core_of(stored(), {});
    EXPECT_EQ(with_replay.machine().hash(), without_replay.machine().hash());
    EXPECT_EQ(with_replay.unwritten_cost(), without_replay.unwritten_cost());
    EXPECT_EQ(with_replay.dirty_bytes(), without_replay.dirty_bytes());
    EXPECT_TRUE(unwritten_of(with_replay) == unwritten_of(without_replay));
    const proto::MemberReport report = report_of(with_replay);
    EXPECT_EQ(report.durable, 1U);
    EXPECT_EQ(report.hashes.size(), 9U);
    EXPECT_TRUE(report == report_of(without_replay));
}

TEST_F(LogReplay, EndsAtTheRecordedPrefix) {
    accept(20, 10);
    write({paxos::ChosenRecord{{11}, value_in(11)}});

    EXPECT_EQ(replays_through(), 10U);
}

TEST_F(LogReplay, EndsBeforeAMissingEntry) {
    accept(10, 12);
    write({paxos::AcceptRecord{{12}, {ballot, value_in(12)}}});

    EXPECT_EQ(replays_through(), 10U);
}

TEST_F(LogReplay, EndsBeforeACommandThatCannotBeDecoded) {
    accept(20, 20);
    write({paxos::ChosenRecord{{9}, {Bytes(std::string("no command"))}}});

    EXPECT_EQ(replays_through(), 8U);
}

TEST_F(LogReplay, EndsBeforeASlotThatIsNamedToBeSkipped) {
    accept(20, 20);

    EXPECT_EQ(replays_through({paxos::Slot{1}, paxos::Slot{5}}), 4U);
    EXPECT_EQ(replays_through({paxos::Slot{2}}), 1U);
}

TEST_F(LogReplay, BeginsAtAStateThatNoLeaderHasStartedIn) {
    accept(10'000, 10'000);
    write({paxos::ChosenRecord{{1}, {Bytes(proto::encode(first_entry()))}}});
    Machine machine = blank();

    const core::Replayed replayed = replay_log(log, machine, {});

    EXPECT_EQ(replayed.slots, 10'000U);
    EXPECT_TRUE(replayed.disk_lacks_bootstrap);
    EXPECT_EQ(machine.globals().founded_at, stamp);
    EXPECT_EQ(machine.hash(), core_of(blank(), {}).machine().hash());
}

}  // namespace
}  // namespace gavel::daemon
