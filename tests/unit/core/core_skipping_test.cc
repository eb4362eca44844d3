// These tests cover chosen commands that no member can decode.

#include <gmock/gmock.h>

#include "proto/codec.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using paxos::Slot;
using paxos::Value;
using testing::AllOf;
using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;
using Fate = Turn::Named::Fate;

constexpr paxos::Ballot ballot{.round = 1, .member = {1}};
const Value undecodable{Bytes(std::string("no command"))};

Value putting(const std::string& key) {
    return {Bytes(proto::encode({.stamp = 1'700'000'000'000, .command = put(key, "v")}))};
}
auto fate(std::uint64_t slot, Fate fate) {
    return AllOf(Field(&Turn::Named::slot, Slot{slot}), Field(&Turn::Named::fate, fate));
}

// Returns the second of three members, whose log has `values` as chosen but not yet executed.
Core member(const std::vector<Value>& values, std::set<Slot> skipped = {}) {
    std::vector<statemachine::Member> members;
    for (statemachine::MemberNumber id = 1; id <= 3; ++id) members.push_back({.id = id});
    paxos::Durable durable{.promised = ballot};
    for (const Value& value : values) {
        durable.chosen_prefix = durable.chosen_prefix.next();
        durable.log[durable.chosen_prefix] = {{ballot, value}, true};
    }
    return {{.self = {2}, .boot = 1, .seed = 1, .skipped = std::move(skipped)},
            statemachine::Machine({}, 8, members),
            durable,
            Tick{1'000},
            1'700'000'000'000};
}

TEST(CoreSkipping, HappensOnlyForConfiguredSlots) {
    Core core = member({putting("a"), undecodable, putting("b"), undecodable, putting("c")}, {{4}});

    core.tick(Tick{9'000}, 1'700'000'009'000);
    const Turn turn = core.end_turn();

    EXPECT_THAT(turn.undecodable, ElementsAre(Slot{2}));
    EXPECT_EQ(core.machine().revision(), 1U) << "nothing follows what is missing";
    core.check_invariants();
}

TEST(CoreSkipping, ReportsAllUndecodableSlotsAtOnce) {
    Core core = member({undecodable, putting("a"), undecodable});

    EXPECT_THAT(core.end_turn().undecodable, ElementsAre(Slot{1}, Slot{3}));
}

TEST(CoreSkipping, LeavesTheStateOfANoOp) {
    Core skipping = member({putting("a"), undecodable, putting("b")}, {{2}});
    const Core idle = member({putting("a"), Value{}, putting("b")});

    const Turn turn = skipping.end_turn();

    EXPECT_THAT(turn.undecodable, IsEmpty());
    EXPECT_THAT(turn.named, ElementsAre(fate(2, Fate::awaited), fate(2, Fate::skipped)));
    EXPECT_EQ(skipping.machine().revision(), 3U);
    EXPECT_EQ(skipping.machine().hash(), idle.machine().hash());
}

// Members with and without the option must not diverge.
TEST(CoreSkipping, NeverSkipsACommandThatCanBeDecoded) {
    Core named = member({putting("a"), Value{}, putting("b")}, {{1}, {2}, {77}});
    const Core other = member({putting("a"), Value{}, putting("b")});

    EXPECT_THAT(named.end_turn().named,
                ElementsAre(fate(1, Fate::awaited), fate(2, Fate::awaited), fate(77, Fate::awaited),
                            fate(1, Fate::executed), fate(2, Fate::empty)));
    EXPECT_NE(named.machine().key("a"), nullptr);
    EXPECT_EQ(named.machine().hash(), other.machine().hash());
}

TEST(CoreSkipping, AlsoAppliesToValuesLearnedFromPeers) {
    const paxos::Message learned = paxos::LearnAnswer{
        .from = {2}, .oldest = {}, .chosen_prefix = {3}, .values = {undecodable, putting("b")}};
    Core skipping = member({putting("a")}, {{2}});
    Core unaware = member({putting("a")});

    skipping.receive({1}, learned);
    unaware.receive({1}, learned);

    EXPECT_TRUE(skipping.end_turn().undecodable.empty());
    EXPECT_EQ(skipping.machine().revision(), 3U);
    EXPECT_THAT(unaware.end_turn().undecodable, ElementsAre(Slot{2}));
}

TEST(CoreSkipping, HasNoEffectOnceTheStateIsPastTheSlot) {
    statemachine::Machine machine({}, 8, {{.id = 1}});
    machine.apply_noop(Slot{1});
    Core core({.self = {1}, .boot = 1, .seed = 1, .skipped = {{1}}}, std::move(machine), {},
              Tick{1'000}, 1'700'000'000'000);

    EXPECT_THAT(core.end_turn().named, ElementsAre(fate(1, Fate::behind)));
}

}  // namespace
}  // namespace gavel::core
