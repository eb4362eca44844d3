#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "core/state/revision_index.h"
#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using statemachine::Command;
using statemachine::Entry;
using statemachine::PutKey;
using testing::ElementsAre;

Bytes forwarded_entry(std::uint64_t number, Command command) {
    return proto::encode(Entry{.request = {2, 1, number}, .command = std::move(command)});
}

class Batches : public CoreParts {
protected:
    void lead_at(statemachine::FormatLevel level) {
        lead();
        execute_command(statemachine::RaiseLevel{level, 1});
    }
    void forward(Command command) {
        proposals.add_forwarded(peer2, forwarded_entry(++number_, std::move(command)));
    }
    std::vector<std::size_t> take_sizes() {
        std::vector<std::size_t> sizes;
        while (const auto next = proposals.take_next(false)) {
            const proto::SlotCommands commands = proto::decode_slot(*next);
            EXPECT_FALSE(commands.has_undecodable);
            EXPECT_EQ(proto::command_count(*next), commands.entries.size());
            sizes.push_back(commands.entries.size());
        }
        return sizes;
    }

private:
    std::uint64_t number_ = 0;
};

TEST_F(Batches, QueuedCommandsShareASlotUpToTheLimit) {
    limits.batch = 3;
    lead_at(statemachine::batch_level);
    for (int i = 0; i < 5; ++i) forward(PutKey{.key = "k"});

    EXPECT_THAT(take_sizes(), ElementsAre(3, 2));
}

TEST_F(Batches, AreNotProposedBelowTheirLevel) {
    lead_at(statemachine::batch_level - 1);
    for (int i = 0; i < 2; ++i) forward(PutKey{.key = "k"});

    EXPECT_THAT(take_sizes(), ElementsAre(1, 1));
}

TEST_F(Batches, AChangeOfMembersAndAnExpensiveCommandHaveSlotsOfTheirOwn) {
    lead_at(statemachine::batch_level);
    for (const Command& alone :
         {Command(statemachine::ChangeMembers{1, {statemachine::RemoveMember{3}}}),
          Command(PutKey{.key = "k", .value = std::string(9'000, 'v')})}) {
        forward(PutKey{.key = "k"});
        forward(alone);
        forward(PutKey{.key = "k"});
        forward(PutKey{.key = "k"});

        EXPECT_THAT(take_sizes(), ElementsAre(1, 1, 2));
    }
}

TEST(Batch, GivesEachCommandTheFieldsOfTheLeader) {
    const std::vector entries{forwarded_entry(1, PutKey{.key = "a"}),
                              forwarded_entry(2, PutKey{.key = "b"})};
    const statemachine::Reading reading{7, 8};
    const paxos::Value value{proto::encode_slot(entries, 123, true, reading)};

    const auto expected = [&](std::uint64_t number, const char* key) {
        return Entry{.request = {2, 1, number},
                     .stamp = 123,
                     .command = PutKey{.key = key},
                     .spares_room = true,
                     .reading = reading};
    };
    EXPECT_EQ(proto::decode_slot(value).entries,
              (std::vector<std::optional<Entry>>{expected(1, "a"), expected(2, "b")}));
    EXPECT_TRUE(proto::decode_slot(value, statemachine::batch_level - 1).has_undecodable);
}

TEST(Batch, ACommandThatCannotBeDecodedKeepsItsPlace) {
    const Bytes put = forwarded_entry(1, PutKey{.key = "a"});
    const Bytes change =
        forwarded_entry(2, statemachine::ChangeMembers{1, {statemachine::RemoveMember{3}}});
    for (const Bytes& invalid : {Bytes("garbage"), change}) {
        const auto [entries, has_undecodable] =
            proto::decode_slot({proto::encode_slot(std::vector{invalid, put}, 1, false, {})});

        EXPECT_TRUE(has_undecodable);
        ASSERT_EQ(entries.size(), 2U);
        EXPECT_FALSE(entries[0].has_value());
        EXPECT_TRUE(entries[1].has_value());
    }
}

TEST(Batch, EachCommandHasItsOwnRevisionAndMembersStillChangeAlphaSlotsLater) {
    statemachine::Machine state({}, 8, {{.id = 1, .name = "a"}, {.id = 2, .name = "b"}});
    state.apply(Slot{1}, {.command = statemachine::RaiseLevel{statemachine::batch_level, 1}});

    for (statemachine::Revision revision = 2; revision <= 4; ++revision)
        EXPECT_EQ(state.apply(Slot{2}, {.command = PutKey{.key = "k"}}).revision, revision);
    const auto changed = state.apply(
        Slot{3}, {.command = statemachine::ChangeMembers{1, {statemachine::RemoveMember{2}}}});

    EXPECT_EQ(changed.revision, 5U);
    EXPECT_EQ(state.globals().epochs.back().first_slot, 3U + 8U);
}

TEST(RevisionIndex, ConvertsBetweenSlotsAndRevisions) {
    RevisionIndex index;
    index.record({10}, 100);
    index.record({11}, 101);
    index.record({12}, 106);
    index.record({13}, 107);

    EXPECT_EQ(index.revision_at({8}), 98U);
    EXPECT_EQ(index.revision_at({11}), 101U);
    EXPECT_EQ(index.revision_at({12}), 106U);
    EXPECT_EQ(index.revision_at({15}), 109U);
    EXPECT_EQ(index.commands_between({11}, {13}), 6U);
    EXPECT_EQ(index.slot_at(98), Slot{8});
    EXPECT_EQ(index.slot_at(105), Slot{11});
    EXPECT_EQ(index.slot_at(106), Slot{12});
    EXPECT_EQ(index.slot_at(5), Slot{});
}

TEST_F(Batches, LogRetentionAndLagCountCommands) {
    for (std::uint64_t slot = 1; slot <= 100; ++slot) {
        for (int i = 0; i < 10; ++i) context.machine.apply_noop({slot});
        context.revisions.record({slot}, context.machine.revision());
    }
    context.durable_slot = {100};
    peers.record_report(peer2, {.applied = 100, .durable = 100, .batched = 900});
    peers.record_report(peer3, {.applied = 98, .durable = 98, .batched = 882});

    EXPECT_EQ(peers.report_of(peer3)->lag, 20U);
    EXPECT_EQ(peers.cut_point(55, {}), Slot{94});
}

TEST_F(Batches, AReadWaitsForItsRevisionAndNotForTheSlotWithThatNumber) {
    reads.add(1, {.stale = true, .min_revision = 2, .timeout = ten_seconds});
    context.machine.apply_noop({1});
    reads.serve_ready();
    EXPECT_TRUE(turn.answers.empty());

    context.machine.apply_noop({1});
    reads.serve_ready();

    EXPECT_EQ(turn.answers.size(), 1U);
}

}  // namespace
}  // namespace gavel::core
