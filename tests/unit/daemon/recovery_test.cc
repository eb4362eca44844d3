#include "daemon/recover/recovery.h"
#include "daemon/config/parse_options.h"
#include "daemon/recover/next_steps.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <nlohmann/json.hpp>
#include <sstream>

#include "core/membership/bootstrap.h"
#include "daemon/node/clock.h"
#include "daemon/recover/reachability.h"
#include "daemon/recover/recover.h"
#include "daemon/recover/recover_report.h"
#include "daemon/recover/witness.h"
#include "daemon/startup/bootstrap.h"
#include "persistence/lmdb/owner.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_store.h"
#include "proto/codec.h"
#include "tests/unit/persistence/remember.h"
#include "tests/unit/persistence/scratch.h"
#include "tests/unit/persistence/state_in_tables.h"

namespace gavel::daemon {
namespace {

constexpr statemachine::TimeMs today = 1'799'107'200'000;  // 5 January 2027.
constexpr statemachine::TimeMs day = 86'400'000;

namespace fs = std::filesystem;
using namespace statemachine;  // NOLINT(google-build-using-namespace)
using nlohmann::json;
using paxos::Ballot;
using paxos::Slot;
using persistence::Identity;
using persistence::LogStore;
using persistence::ScratchFolder;
using persistence::StateStore;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr std::uint64_t small_map = 64ULL << 20;
constexpr const char* old_cluster = "00c0ffee";

Entry entry(Command command) { return {.stamp = 1'700'000'000'000, .command = std::move(command)}; }
Entry put(const std::string& key, const std::string& value) {
    return entry(
        PutKey{.key = key, .value = Bytes(std::string(value)), .content_type = "text/plain"});
}

// What was decided: a session, its lock, and keys.
constexpr SessionId session = 1;
constexpr Token token = 2;
std::vector<Entry> history() {
    return {entry(OpenSession{.name = "s", .ttl = 30'000}),
            entry(AcquireLock{.name = "deploy", .session = session}),
            put("a", "1"),
            put("a", "2"),
            put("b", "1"),
            put("b", "2")};
}

// How far a member had come when it was left.
struct Left {
    MemberNumber member = 1;
    std::uint64_t accepted = 6;  // Slots of the history.
    std::uint64_t chosen = 6;    // As its log says.
    std::uint64_t executed = 6;  // As its state says.
    std::string cluster = old_cluster;
};

class RecoveryTest : public testing::Test {
protected:
    Identity identity_of(const Left& left) const {
        return {.cluster_id = left.cluster,
                .name = "n" + std::to_string(left.member),
                .member = left.member,
                .incarnation = 100U + left.member,
                .alpha = 8,
                .format_level = statemachine::first_level,
                .initial_cluster = initial_cluster,
                .peer_address = "127.0.0.1:1"};
    }
    fs::path folder_of(MemberNumber member) const {
        return scratch.path() / ("n" + std::to_string(member));
    }
    LogStore log_of(const Left& left) {
        return LogStore::open({folder_of(left.member), small_map}, identity_of(left)).value();
    }

    fs::path leave(const Left& left) { return leave(left, history()); }
    fs::path leave(const Left& left, const std::vector<Entry>& entries,
                   Ballot ballot = {.round = 1, .member = {1}}) {
        LogStore log = log_of(left);
        std::vector<paxos::Record> records;
        records.emplace_back(paxos::PromiseRecord{ballot});
        for (std::uint64_t slot = 1; slot <= left.accepted; ++slot) {
            records.emplace_back(paxos::AcceptRecord{
                {slot}, {ballot, {Bytes(proto::encode(entries.at(slot - 1)))}}});
        }
        records.emplace_back(paxos::PrefixRecord{{left.chosen}});
        log.commit(records);
        if (left.executed == 0) return folder_of(left.member);

        Machine machine({}, 8, founders_of(identity_of(left)));
        for (std::uint64_t slot = 1; slot <= left.executed; ++slot) {
            machine.apply(Slot{slot}, entries.at(slot - 1));
        }
        StateStore::open({folder_of(left.member), identity_of(left), small_map})
            .value()
            .commit(machine.rows(), machine.globals());
        return folder_of(left.member);
    }

    static std::vector<Witness> look(const std::vector<fs::path>& folders) {
        std::vector<Witness> witnesses;
        for (const auto& folder : folders) witnesses.push_back(examine(folder));
        check_consistency(witnesses);
        return witnesses;
    }
    static Recovery recovered(std::span<const Witness> witnesses) {
        auto recovery = recover_from(witnesses, false, today);
        if (!recovery) throw std::runtime_error(recovery.error().what);
        return std::move(*recovery);
    }
    static std::string refusal(const std::vector<fs::path>& folders) {
        const auto witnesses = look(folders);
        const auto recovery = recover_from(witnesses, false, today);
        return recovery ? "" : recovery.error().what;
    }
    static std::string value_of(const Machine& machine, const std::string& key) {
        const auto found = machine.key(key);
        return found ? std::string(found->value.view()) : "";
    }

    ScratchFolder scratch;
    std::string initial_cluster = "n1=127.0.0.1:1,n2=127.0.0.1:2,n3=127.0.0.1:3";
};

TEST_F(RecoveryTest, ExecutesWhatTheLogHasBeyondTheState) {
    const auto witnesses = look({leave({.chosen = 4, .executed = 3})});

    const Recovery recovery = recovered(witnesses);

    EXPECT_EQ(recovery.state.revision(), 6U);
    EXPECT_EQ(value_of(recovery.state, "b"), "2");
    EXPECT_EQ(recovery.state.lock("deploy")->holders.at(0)->token, token);
    EXPECT_EQ(recovery.carried.sure, Slot{4});
    EXPECT_EQ(recovery.carried.unsure, 2U);
    EXPECT_EQ(recovery.base, core::base_at(today, 0));
    EXPECT_EQ(recovery.next_member, 4U);
}

TEST_F(RecoveryTest, BeginsWithNothingWhereNothingWasExecutedYet) {
    const auto witnesses = look({leave({.chosen = 0, .executed = 0})});

    const Recovery recovery = recovered(witnesses);

    EXPECT_EQ(value_of(recovery.state, "b"), "2");
}

TEST_F(RecoveryTest, TakesTheStateThatWentFurthestAndTheLogOfAnother) {
    const auto ahead = leave({.member = 1, .accepted = 4, .chosen = 4, .executed = 4});
    const auto behind = leave({.member = 2, .accepted = 6, .chosen = 3, .executed = 2});
    const auto witnesses = look({behind, ahead});

    const Recovery recovery = recovered(witnesses);

    EXPECT_EQ(witnesses[recovery.best].folder, ahead);
    EXPECT_EQ(recovery.state.revision(), 6U);
}

TEST_F(RecoveryTest, TakesTheEntryOfTheHighestBallot) {
    auto other = history();
    other[5] = put("b", "of a later leader");
    const auto one = leave({.member = 1, .chosen = 5, .executed = 5});
    const auto two =
        leave({.member = 2, .chosen = 5, .executed = 5}, other, {.round = 2, .member = {2}});

    const auto recovery = recover_from(look({one, two}), false, today);

    EXPECT_EQ(value_of(recovery->state, "b"), "of a later leader");
}

TEST_F(RecoveryTest, SkipsWhatCannotBeDecodedOnlyWhereItIsTold) {
    const auto folder = leave({});
    const paxos::Value undecodable{Bytes(std::string("no command"))};
    const paxos::Value behind{Bytes(proto::encode(put("b", "behind it")))};
    log_of({}).commit(std::vector<paxos::Record>{paxos::ChosenRecord{{7}, undecodable},
                                                 paxos::ChosenRecord{{8}, behind},
                                                 paxos::ChosenRecord{{9}, undecodable}});
    const auto witnesses = look({folder});

    EXPECT_THAT(recover_from(witnesses, false, today, 0, {{9}}).error().what,
                AllOf(HasSubstr("cannot decode the command in slot 7."),
                      HasSubstr("--skip-slots=7,9 (docs/recovery.md)")));
    const auto recovery = recover_from(witnesses, false, today, 0, {{3}, {7}, {8}, {9}});

    ASSERT_TRUE(recovery) << recovery.error().what;
    EXPECT_EQ(recovery->state.revision(), 9U);
    EXPECT_EQ(value_of(recovery->state, "b"), "behind it");
    EXPECT_THAT(recovery->skipped, ElementsAre(Slot{7}, Slot{9}));
    EXPECT_THAT(balance_of(*recovery).kept, Contains(HasSubstr("the command in slot 8, despite")));
    EXPECT_THAT(balance_of(*recovery).lost,
                Contains(HasSubstr("the commands in slots 7,9, which")));
}

TEST_F(RecoveryTest, IsNotNeededWhereAMajorityCanStart) {
    const auto two = recover_from(look({leave({.member = 1}), leave({.member = 2})}), false, today);
    EXPECT_TRUE(two->could_go_on);
    EXPECT_EQ(names_of(two->lost), "3 (n3)");

    const auto one = recover_from(look({folder_of(1)}), false, today);
    EXPECT_FALSE(one->could_go_on);
    EXPECT_FALSE(one->nothing_chosen_is_lost);
    EXPECT_EQ(names_of(one->lost), "2 (n2), 3 (n3)");
}

// One that is alone, and cannot read what was chosen, has nobody to learn it from: it would wait
// for ever.
TEST_F(RecoveryTest, IsNeededWhereAMajorityWouldNotGetPastASlot) {
    initial_cluster = "n1=127.0.0.1:1";
    auto entries = history();
    entries[4] = put("b", "marked value");
    const auto alone = leave({.executed = 3}, entries);
    EXPECT_TRUE(recover_from(look({alone}), false, today)->could_go_on);
    ASSERT_GT(persistence::flip(alone / "log" / "data.mdb", "marked value"), 0U);

    for (const bool fill_gaps : {false, true}) {
        const auto recovery = recover_from(look({alone}), fill_gaps, today);

        EXPECT_FALSE(recovery->could_go_on);
        EXPECT_EQ(recovery->stuck_at, Slot{5});
        EXPECT_THAT(recovery->lost, IsEmpty());
        EXPECT_EQ(recovery->state.revision(), fill_gaps ? 6U : 4U);
    }
}

TEST_F(RecoveryTest, IsNotNeededWhereAnotherKnowsWhatOneCannotRead) {
    auto entries = history();
    entries[4] = put("b", "marked value");
    const auto damaged = leave({.member = 1, .executed = 3}, entries);
    ASSERT_GT(persistence::flip(damaged / "log" / "data.mdb", "marked value"), 0U);
    const auto knows = leave({.member = 2, .executed = 3}, entries);
    const auto only_accepted = leave({.member = 3, .chosen = 3, .executed = 3}, entries);

    EXPECT_TRUE(recover_from(look({damaged, knows}), false, today)->could_go_on);
    EXPECT_EQ(recover_from(look({damaged, only_accepted}), false, today)->stuck_at, Slot{5});
}

TEST_F(RecoveryTest, DoesNotCountAMemberThatCannotStart) {
    const auto whole = leave({.member = 1});
    const auto retired = leave({.member = 2});
    EXPECT_TRUE(log_of({.member = 2}).try_to_retire({6}));

    EXPECT_FALSE(recover_from(look({whole, retired}), false, today)->could_go_on);
}

// It is an older copy: what it lacks may have been chosen with its vote.
TEST_F(RecoveryTest, DoesNotTakeTheWordOfAMemberThatWasSetBack) {
    const auto whole = leave({.member = 1});
    const auto copy = leave({.member = 2});
    EXPECT_TRUE(recover_from(look({whole, copy}), false, today)->nothing_chosen_is_lost);
    log_of({.member = 2}).quarantine();

    const auto recovery = recover_from(look({whole, copy}), false, today);

    EXPECT_FALSE(recovery->could_go_on);
    EXPECT_FALSE(recovery->nothing_chosen_is_lost);
}

TEST_F(RecoveryTest, CountsAsLostWhatAnotherHasHeardMoreOfInTheSameRun) {
    const auto whole = leave({.member = 1});
    const auto copy = leave({.member = 2});
    const auto own = look({copy}).front().log;
    const auto after_hearing = [&](std::uint64_t writes) {
        remember(log_of({}), 2,
                 {.incarnation = 102, .boot = 1, .run = own.marks.runs[0].id, .writes = writes});
        return recovered(look({whole, copy}));
    };

    EXPECT_TRUE(after_hearing(own.writes).nothing_chosen_is_lost);
    EXPECT_FALSE(after_hearing(own.writes + 1).nothing_chosen_is_lost);
}

TEST_F(RecoveryTest, TellsFoundingsApartWhoseStatesDoNotSayWhenTheyWere) {
    const auto one = leave({.member = 1, .executed = 0});
    const auto two = leave({.member = 2, .executed = 0});
    remember(log_of({.member = 1}), 3, {.incarnation = 7, .boot = 1});
    remember(log_of({.member = 2}), 3, {.incarnation = 8, .boot = 1});

    EXPECT_THAT(refusal({one, two}),
                HasSubstr("2 clusters that were bootstrapped with the same initial members"));
}

TEST_F(RecoveryTest, TakesNothingFromACopyOverTheDirectoryThatExposesIt) {
    const auto copy = leave({.member = 1});
    const auto as_far = leave({.member = 2, .executed = 3});
    const auto behind = leave({.member = 3, .accepted = 4, .chosen = 4, .executed = 4});
    remember(log_of({.member = 2}), 1, {.incarnation = 101, .boot = 2});
    remember(log_of({.member = 3}), 1, {.incarnation = 101, .boot = 2});

    EXPECT_EQ(recovered(look({copy, as_far})).best, 1U);
    EXPECT_THAT(refusal({copy, behind}), HasSubstr("but has later commands"));
    EXPECT_THAT(refusal({copy, behind, as_far}), HasSubstr("but has later commands"));

    log_of({.member = 3})
        .commit(std::vector<paxos::Record>{
            paxos::AcceptRecord{{9}, {{.round = 1, .member = {1}}, {}}}});
    EXPECT_THAT(refusal({copy, behind}), HasSubstr("but has later commands")) << "than the gap";
}

TEST_F(RecoveryTest, LetsTheOperatorChooseWhereACopyHasRun) {
    const auto copy = leave({.member = 1});
    const auto two = leave({.member = 2});
    const auto three = leave({.member = 3});
    remember(log_of({.member = 2}), 1, {.incarnation = 101, .boot = 1, .run = 7});
    remember(log_of({.member = 3}), 1, {.incarnation = 101, .boot = 1, .run = 8});

    EXPECT_THAT(refusal({copy, two}), HasSubstr("an outdated copy that was started again"));
    EXPECT_THAT(refusal({two, three}), HasSubstr("the other to a copy of that member"));
    fs::copy(copy, scratch.path() / "again", fs::copy_options::recursive);
    EXPECT_THAT(refusal({scratch.path() / "again", copy, two}), HasSubstr("different histories"));
}

TEST_F(RecoveryTest, TakesTwoCopiesThatBothRanForTwoHistories) {
    const auto one = leave({.member = 1});
    const auto twin = scratch.path() / "twin";
    fs::copy(one, twin, fs::copy_options::recursive);
    log_of({}).next_boot();
    EXPECT_THAT(refusal({one, twin}), HasSubstr("both belong to member 1"));

    ASSERT_TRUE(LogStore::open({twin, small_map}, identity_of({})));

    EXPECT_THAT(refusal({one, twin}), HasSubstr("both have run since"));
}

TEST_F(RecoveryTest, TakesACopyFromTheMiddleOfARunThatRanForAnotherHistory) {
    const auto one = leave({.member = 1});
    const auto twin = scratch.path() / "twin";
    {
        LogStore running = log_of({});
        fs::copy(one, twin, fs::copy_options::recursive);
        running.commit(
            std::vector<paxos::Record>{paxos::PromiseRecord{{.round = 9, .member = {1}}}});
    }
    ASSERT_TRUE(LogStore::open({twin, small_map}, identity_of({})));

    EXPECT_THAT(refusal({one, twin}), HasSubstr("both have run since"));
}

TEST_F(RecoveryTest, OffersACopyWithoutTheDirectoryThatExposesIt) {
    const auto one = leave({.member = 1});
    const auto two = leave({.member = 2});
    const auto copy = scratch.path() / "copy";
    fs::copy(one, copy, fs::copy_options::recursive);
    const auto run = log_of({}).runs().back().id;
    remember(log_of({.member = 2}), 1, {.incarnation = 101, .boot = 2, .run = run});
    const auto given = look({one, copy, two});

    const auto choices = find_directory_conflict(given).value().choices;

    ASSERT_EQ(choices.size(), 2U);
    EXPECT_THAT(choices[0].directories, ElementsAre(&given[0], &given[2]));
    EXPECT_THAT(choices[1].directories, ElementsAre(&given[1]));
    fs::copy(copy, scratch.path() / "again", fs::copy_options::recursive);
    const auto copies = look({copy, scratch.path() / "again", two});
    EXPECT_THAT(find_directory_conflict(copies).value().choices.at(0).directories,
                ElementsAre(&copies[2]));
}

TEST_F(RecoveryTest, OffersTogetherOnlyWhatProvesToBeOneHistory) {
    auto forked = history();
    forked[3] = put("a", "with the copy");
    const auto copy = leave({.member = 1}, forked);
    const auto sound = leave({.member = 2});
    const auto partner = leave({.member = 3, .accepted = 4, .chosen = 3, .executed = 3}, forked);
    const auto lagging = leave({.member = 4, .accepted = 5, .chosen = 5, .executed = 5});
    remember(log_of({.member = 2}), 1, {.incarnation = 101, .boot = 1, .run = 7});
    const auto given = look({copy, sound, partner, lagging});

    const auto choices = find_directory_conflict(given).value().choices;

    ASSERT_EQ(choices.size(), 3U);
    EXPECT_THAT(choices[0].directories, ElementsAre(&given[1], &given[3]));
    EXPECT_THAT(choices[0].gives_up, HasSubstr(partner.string()));
    EXPECT_THAT(choices[1].directories, ElementsAre(&given[2]));
    EXPECT_THAT(choices[2].directories, ElementsAre(&given[0]));
}

TEST_F(RecoveryTest, IsNeededWhereTooFewHaveWhatWasChosen) {
    const auto knows = leave({.member = 1});
    const auto two = leave({.member = 2, .accepted = 4, .chosen = 4, .executed = 4});
    const auto three = leave({.member = 3, .accepted = 4, .chosen = 4, .executed = 4});

    EXPECT_TRUE(recovered(look({knows, two})).could_go_on);
    const Recovery recovery = recovered(look({knows, two, three}));

    EXPECT_FALSE(recovery.could_go_on);
    EXPECT_FALSE(recovery.nothing_chosen_is_lost);
    EXPECT_THAT(balance_of(recovery).lost, Contains(HasSubstr("one is an outdated copy")));
}

TEST_F(RecoveryTest, ComparesWhatWasChosenBelowTheStates) {
    auto other = history();
    other[2] = put("a", "of another history");

    EXPECT_THAT(refusal({leave({.member = 1}), leave({.member = 2, .executed = 5}, other)}),
                HasSubstr("disagree on the command committed in slot 3"));
}

// Two of four are no majority, and yet every majority has one of them in it.
TEST_F(RecoveryTest, LosesNothingWhereTheLostAloneChoseNothing) {
    initial_cluster = "n1=127.0.0.1:1,n2=127.0.0.1:2,n3=127.0.0.1:3,n4=127.0.0.1:4";
    const auto one = leave({.member = 1});
    const auto two = leave({.member = 2});

    const auto both = recover_from(look({one, two}), false, today);
    EXPECT_FALSE(both->could_go_on);
    EXPECT_TRUE(both->nothing_chosen_is_lost);
    EXPECT_THAT(balance_of(*both).lost,
                ElementsAre(HasSubstr("no acknowledged command"), HasSubstr("1 session")));

    EXPECT_FALSE(recover_from(look({one}), false, today)->nothing_chosen_is_lost);
}

// A set that is decided and does not govern yet has to have its majority, too.
TEST_F(RecoveryTest, LooksAtTheSetsThatAreToCome) {
    auto entries = history();
    entries[5] = entry(ChangeMembers{
        .based_on = 1,
        .changes = {AddMember{.name = "n4", .peer_address = "h:4"}, RemoveMember{2}}});
    const auto one = leave({.member = 1}, entries);
    const auto two = leave({.member = 2}, entries);

    const auto recovery = recover_from(look({one, two}), false, today);

    EXPECT_FALSE(recovery->could_go_on) << "of 1 and 3, only 1 is here";
    EXPECT_EQ(names_of(recovery->lost), "3 (n3), 4 (n4)");
    EXPECT_EQ(recovery->next_member, 5U);
}

// Accepted here alone and never chosen: the members of before choose on, without this one.
std::vector<Entry> with_an_undecided_change(std::vector<MemberChange> changes) {
    std::vector<Entry> entries = history();
    entries.resize(2);
    entries.push_back(entry(ChangeMembers{.based_on = 1, .changes = std::move(changes)}));
    for (int i = 0; i < 7; ++i) entries.push_back(put("open", std::to_string(i)));
    return entries;  // A full window of 8.
}

TEST_F(RecoveryTest, BelievesInNoSetThatMayNeverHaveBeenChosen) {
    const auto one = leave({.accepted = 10, .chosen = 2, .executed = 2},
                           with_an_undecided_change({RemoveMember{2}, RemoveMember{3}}));

    const auto recovery = recover_from(look({one}), false, today);

    EXPECT_FALSE(recovery->could_go_on);
    EXPECT_FALSE(recovery->nothing_chosen_is_lost);
    EXPECT_EQ(names_of(recovery->lost), "2 (n2), 3 (n3)");
}

TEST_F(RecoveryTest, GivesANumberThatNobodyIsKnownToHaveHad) {
    const auto folder = leave({});
    remember(log_of({}), 9, {.incarnation = 1, .boot = 1});

    EXPECT_EQ(recover_from(look({folder}), false, today)->next_member, 10U);
}

TEST_F(RecoveryTest, UsesNoStateThatAMajorityFoundWrong) {
    const auto wrong = leave({.member = 1});
    const auto behind = leave({.member = 2, .accepted = 2, .chosen = 2, .executed = 2});
    log_of({.member = 1}).condemn({3});
    const auto witnesses = look({wrong, behind});

    const auto recovery = recover_from(witnesses, false, today);

    EXPECT_EQ(witnesses[recovery->best].folder, behind);
    EXPECT_EQ(recovery->state.revision(), 6U) << "its log is as good as any";
    EXPECT_THAT(refusal({wrong}), HasSubstr("none of the directories has a readable state"));
}

TEST_F(RecoveryTest, UsesWhatIsReadableOfADamagedDirectory) {
    const auto no_state = leave({.member = 1, .chosen = 5, .executed = 5});
    ASSERT_GT(persistence::flip(no_state / "state" / "1-1.rows", "deploy"), 0U);
    const auto no_log = leave({.member = 2, .accepted = 3, .chosen = 3, .executed = 3});
    fs::remove(no_log / "log" / "journal");
    const auto witnesses = look({no_state, no_log});
    EXPECT_THAT(witnesses[0].state_trouble, HasSubstr("corrupt"));
    EXPECT_THAT(witnesses[1].log_trouble, HasSubstr("missing"));

    const auto recovery = recover_from(witnesses, false, today);

    EXPECT_EQ(witnesses[recovery->best].folder, no_log);
    EXPECT_EQ(recovery->state.revision(), 6U);
    EXPECT_FALSE(recovery->could_go_on);
}

TEST_F(RecoveryTest, SaysWhyDirectoriesDoNotGoTogether) {
    const auto one = leave({.member = 1});
    auto other = history();
    other[5] = put("b", "another");
    const auto two = leave({.member = 2}, other);
    const auto foreign = leave({.member = 3, .cluster = "another"});
    const auto copy = scratch.path() / "copy";
    fs::copy(one, copy, fs::copy_options::recursive);

    EXPECT_THAT(refusal({one, foreign}), HasSubstr("belong to different clusters"));
    EXPECT_THAT(refusal({one, copy}), HasSubstr("both belong to member 1"));
    EXPECT_THAT(refusal({one, two}), HasSubstr("have different states at slot 6"));
}

TEST_F(RecoveryTest, SaysThatTwoLogsContradictEachOther) {
    auto other = history();
    other[5] = put("b", "another");
    const auto one = leave({.member = 1, .executed = 5});
    const auto two = leave({.member = 2, .executed = 5}, other);

    EXPECT_THAT(refusal({one, two}), HasSubstr("disagree on the command committed in slot 6"));
}

TEST(FirstRevision, FollowsTheClockLikeThatOfABootstrap) {
    const Issued backup{.highest = core::base_at(today - day, 0) + 5'000, .at = today - day / 2};

    EXPECT_EQ(first_revision_beyond(backup, today), core::base_at(today, 0));
    EXPECT_EQ(first_revision_beyond(backup, today + 1'000), core::base_at(today, 0) + 100'000);
}

TEST(FirstRevision, IsAboveThatOfARestoreByAnEarlierVersion) {
    constexpr Revision issued_by_0_3_0 = 8 * revision_gap + 11;

    EXPECT_GT(first_revision_beyond({.highest = 7, .at = today - day}, today), issued_by_0_3_0);
}

TEST(FirstRevision, GrowsWithEachRestoreOfAClusterThatIsAheadOfTheClock) {
    const Issued older{.highest = 20 * revision_gap, .at = today - 2 * day};
    const Issued newer{.highest = older.highest + 1'000'000, .at = today - day};

    const Revision first = first_revision_beyond(newer, today).value();

    EXPECT_GT(first, newer.highest + 100 * day) << "what the cluster may have issued since";
    EXPECT_EQ(first_revision_beyond(older, today + 1'000), first + 100'000);
}

TEST(FirstRevision, KeepsAWholeGapIfTheClockIsBehindTheState) {
    const Issued backup{.highest = core::base_at(today, 0) + 5'000, .at = today};

    for (const statemachine::TimeMs wrong : {statemachine::TimeMs{0}, today - day})
        EXPECT_GT(first_revision_beyond(backup, wrong), backup.highest + revision_gap);
}

TEST(FirstRevision, GoesAheadOfTheClockOnlyIfItMustBeAboveAHigherNumber) {
    const Revision base = core::base_at(today, 0);

    EXPECT_EQ(first_revision_beyond({.highest = 7, .at = today, .above = base - 1}, today), base);
    EXPECT_GT(first_revision_beyond({.highest = 7, .at = today, .above = base}, today), base);
}

TEST(FirstRevision, StaysExactlyReadable) {
    EXPECT_EQ(first_revision_beyond({.highest = revision_max, .at = today}, today), std::nullopt);
    EXPECT_EQ(first_revision_beyond({.above = revision_max}, today), std::nullopt);
}

// ---- The command --------------------------------------------------------------------------------

class RecoverCommand : public RecoveryTest {
protected:
    struct Outcome {
        int code{};
        std::string out{};
        std::string err{};
    };
    static Outcome run(const std::vector<std::string>& arguments) {
        testing::internal::CaptureStdout();
        testing::internal::CaptureStderr();
        Outcome outcome{.code = run_recover(arguments)};
        outcome.out = testing::internal::GetCapturedStdout();
        outcome.err = testing::internal::GetCapturedStderr();
        return outcome;
    }
    // Expects that it is refused, in one line, and that nothing is made.
    std::string refused(std::vector<std::string> arguments) {
        arguments.insert(arguments.end(), {"--make-cluster", fresh.string(), "--peer-address",
                                           "127.0.0.1:7504", "--access", "open"});
        const Outcome outcome = run(arguments);
        EXPECT_EQ(outcome.code, 1);
        EXPECT_EQ(std::ranges::count(outcome.err, '\n'), 1) << outcome.err;
        EXPECT_FALSE(fs::exists(fresh / "log"));
        EXPECT_FALSE(fs::exists(fresh / "state"));
        return outcome.err;
    }
    std::vector<std::string> making(const fs::path& from) const {
        return {
            "--data-dir",     from.string(),   "--make-cluster", fresh.string(), "--peer-address",
            "127.0.0.1:7504", "--accept-loss", old_cluster,      "--access",     "open"};
    }

    fs::path fresh = scratch.path() / "fresh";
};

TEST_F(RecoverCommand, ShowsWhatEachDirectoryKnowsAndWhatMayBeLost) {
    const auto known = leave({.chosen = 4, .executed = 3});

    const Outcome outcome =
        run({"--data-dir", known.string(), "--data-dir", (scratch.path() / "nothing").string()});

    EXPECT_EQ(outcome.code, 0);
    EXPECT_THAT(outcome.err, IsEmpty());
    EXPECT_THAT(
        outcome.out,
        AllOf(HasSubstr("member     1 (n1), started 1 time"), HasSubstr("slot 3, hash "),
              HasSubstr("committed  up to slot 4"), HasSubstr("up to slot 6, not yet known"),
              HasSubstr("no Gavel data found"),
              HasSubstr("2 commands in slots 5 to 6, accepted but not known to be committed"),
              HasSubstr("2 keys"),
              HasSubstr("1 session, 1 held lock, 0 lock waiters, 0 ephemeral keys"),
              HasSubstr("data known only to 2 (n2), 3 (n3):"),
              HasSubstr("2023-11-14T22:13:20.000Z"), HasSubstr("--accept-loss 00c0ffee")));
}

TEST_F(RecoverCommand, TellsProgramsTheSame) {
    const auto known = leave({.chosen = 4, .executed = 3});

    const Outcome outcome = run({"-o", "json", "--data-dir", known.string()});

    const json told = json::parse(outcome.out);
    EXPECT_EQ(told["directories"][0]["member_id"], 1);
    EXPECT_EQ(told["directories"][0]["log"]["promised"], 65'537);
    EXPECT_EQ(told["directories"][0]["state"]["slot"], 3);
    EXPECT_EQ(told["recovery"]["last"], 6);
    EXPECT_EQ(told["recovery"]["unsure"], 2);
    EXPECT_EQ(told["recovery"]["lost_members"], json({2, 3}));
    EXPECT_EQ(told["recovery"]["needed"], true);
    EXPECT_EQ(told["recovery"]["longest_ttl_ms"], 30'000);
    EXPECT_FALSE(told.contains("made"));
}

TEST_F(RecoverCommand, FailsWhereThereIsNothingToGoOnFrom) {
    const Outcome outcome = run({"--data-dir", (scratch.path() / "nothing").string()});

    EXPECT_EQ(outcome.code, 1);
    EXPECT_THAT(outcome.err, HasSubstr("none of the directories has a readable state"));
}

// LMDB follows some of what it reads: damage may be a signal, or one of its assertions.
TEST_F(RecoverCommand, EndsByItselfWhateverPageOfTheStateIsDamaged) {
    constexpr std::size_t page = 4'096;
    std::vector<Entry> entries;
    for (int i = 0; i < 60; ++i) entries.push_back(put(std::to_string(i), std::string(300, 'x')));
    const auto folder = leave({.accepted = 60, .chosen = 60, .executed = 60}, entries);
    std::vector<statemachine::Row> rows;
    auto state = StateStore::open_to_read(folder).value();
    const auto globals =
        state.load([&rows](statemachine::Row row) { rows.push_back(std::move(row)); });
    persistence::write_state_in_tables(folder, state.owner(), rows, {*globals.value()});
    const auto file = folder / "state" / "data.mdb";
    const std::string whole = persistence::file_bytes(file);
    ASSERT_GT(whole.size(), 12 * page);

    for (std::size_t at = 2 * page; at < whole.size(); at += page) {
        std::string damaged = whole;
        damaged.replace(at, page, page, '\0');
        persistence::write_file(file, damaged);
        const auto by_itself = [](int status) {
            return WIFEXITED(status) && (WEXITSTATUS(status) <= 1 || WEXITSTATUS(status) == 70);
        };
        EXPECT_EXIT(std::exit(run_recover(std::vector<std::string>{"--data-dir", folder.string()})),
                    by_itself, "^$|omit that directory|has a readable state")
            << "page " << at / page;
    }
}

TEST_F(RecoverCommand, PausesLocksThoughItKnowsNoSession) {
    const Outcome outcome = run(
        making(leave({.chosen = 1, .executed = 1}, std::vector(history().size(), put("a", "1")))));

    EXPECT_THAT(outcome.out, HasSubstr("grants no locks in its first 60s")) << outcome.err;
}

TEST_F(RecoverCommand, MakesAClusterOfOneBeyondAllThatTheOldOneGaveOut) {
    const auto known = leave({.chosen = 4, .executed = 3});

    const Outcome outcome = run(making(known));

    EXPECT_EQ(outcome.code, 0) << outcome.err;
    EXPECT_THAT(outcome.out, AllOf(HasSubstr("member 4 (n1), the only member of cluster"),
                                   HasSubstr("grants no locks in its first 60s")));
    const LogStore log = LogStore::open({fresh, small_map}, std::nullopt).value();
    EXPECT_EQ(log.identity().member, 4U);
    EXPECT_NE(log.identity().cluster_id, old_cluster);
    EXPECT_EQ(log.identity().peer_address, "127.0.0.1:7504");
    const StateStore store = StateStore::open({fresh, log.identity(), small_map}).value();
    Machine machine({}, 8, founders_of(log.identity()));
    const auto globals = store.load([&](Row row) { machine.load(std::move(row)); }).value();
    ASSERT_TRUE(machine.finish_load(*globals));
    EXPECT_THAT(outcome.out, HasSubstr("above " + std::to_string(machine.revision())));
    EXPECT_GT(machine.revision(), core::base_at(wall_now() - 60'000, 0)) << "it follows the clock";
    EXPECT_EQ(machine.globals().level, statemachine::newest_level);
    EXPECT_NE(machine.globals().locks_paused_until, 0);
    EXPECT_EQ(value_of(machine, "b"), "2");
    EXPECT_FALSE(machine.is_live("deploy", token)) << "no token of before is live";
    EXPECT_EQ(machine.lock("deploy")->lock->last_release->token, token);
    EXPECT_THAT(machine.globals().epochs.back().members,
                ElementsAre(Member{.id = 4,
                                   .name = "n1",
                                   .peer_address = "127.0.0.1:7504",
                                   .incarnation = log.identity().incarnation}));
}

// Of a cluster that was made from the same directories before, and lost, nothing stands in them.
TEST_F(RecoveryTest, BeginsBeyondWhatAnEarlierRecoveryGaveOut) {
    const auto witnesses = look({leave({})});

    EXPECT_GT(recover_from(witnesses, false, today, 20 * revision_gap)->base, 21 * revision_gap);
}

// Alpha commands may be open at once, the last of which shows the gap.
TEST_F(RecoveryTest, FillsAGapOfFewerSlotsThanAlpha) {
    for (const std::uint64_t gap : {7U, 8U}) {
        const auto number = static_cast<MemberNumber>(gap);
        const auto folder = leave({.member = number});
        const auto value = Bytes(proto::encode(put("b", "behind the gap")));
        log_of({.member = number})
            .commit(std::vector<paxos::Record>{
                paxos::AcceptRecord{{7 + gap}, {{.round = 1, .member = {1}}, {value}}}});

        const auto recovery = recover_from(look({folder}), true, today);

        EXPECT_EQ(value_of(recovery->state, "b"), gap == 7 ? "behind the gap" : "2");
    }
}

TEST_F(RecoverCommand, GivesEachClusterAnIdOfItsOwn) {
    const auto known = leave({});
    const auto id_of = [&] {
        EXPECT_EQ(run(making(known)).code, 0);
        const auto id = LogStore::open({fresh, small_map}, std::nullopt)->identity().cluster_id;
        fs::remove_all(fresh);
        return id;
    };

    EXPECT_NE(id_of(), id_of());
}

TEST_F(RecoverCommand, WantsToHearWhichClustersLossIsAccepted) {
    const auto known = leave({}).string();

    EXPECT_THAT(refused({"--data-dir", known}), HasSubstr("add --accept-loss 00c0ffee"));
    EXPECT_THAT(refused({"--data-dir", known, "--accept-loss", "other"}),
                HasSubstr("does not belong to cluster other"));
    EXPECT_THAT(refused({"--data-dir", known, "--accept-loss", "other", "--force"}),
                HasSubstr("does not belong to cluster other"));
}

TEST_F(RecoverCommand, RefusesWhereAMajorityIsThere) {
    const auto one = leave({.member = 1}).string();
    const auto two = leave({.member = 2}).string();

    EXPECT_THAT(refused({"--data-dir", one, "--data-dir", two, "--accept-loss", old_cluster}),
                HasSubstr("no recovery is needed"));
}

TEST_F(RecoverCommand, RefusesADirectoryThatIsInUse) {
    const auto one = leave({.member = 1}).string();
    const auto two = leave({.member = 2}).string();
    const LogStore running = log_of({.member = 2});

    EXPECT_THAT(refused({"--data-dir", one, "--data-dir", two, "--accept-loss", old_cluster}),
                AllOf(HasSubstr("in use by a gaveld, process"), HasSubstr("omit this directory")));
}

TEST_F(RecoverCommand, DoesNotAdviseToLeaveOutADirectoryOfANewerLevel) {
    const auto one = leave({.member = 1}).string();
    Identity newer = identity_of({.member = 2});
    newer.format_level = statemachine::newest_level + 1;
    const auto two = leave({.member = 2});
    {
        namespace lmdb = persistence::lmdb;
        const lmdb::Environment environment((two / "log").string(), small_map, 8);
        lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::write);
        persistence::write_owner(transaction, transaction.table("meta", 0), newer);
        transaction.commit();
    }

    EXPECT_THAT(
        refused({"--data-dir", one, "--data-dir", two.string(), "--accept-loss", old_cluster}),
        AllOf(HasSubstr("use a newer version"), Not(HasSubstr("omit this directory"))));
}

TEST_F(RecoverCommand, OverwritesNothing) {
    const auto known = leave({});
    fs::create_directories(fresh);
    persistence::write_file(fresh / "notes", "x");

    EXPECT_THAT(refused({"--data-dir", known.string(), "--accept-loss", old_cluster}),
                HasSubstr("it contains 'notes'"));
    fresh = known;
    auto arguments = making(known);
    EXPECT_THAT(run(arguments).err, HasSubstr("already belongs to a member"));
}

TEST_F(RecoverCommand, RefusesWhileSomebodyAnswersForAnOldMemberUnlessForced) {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor alive(io, {boost::asio::ip::address_v4::loopback(), 0});
    const std::string address = "127.0.0.1:" + std::to_string(alive.local_endpoint().port());
    initial_cluster = "n1=127.0.0.1:1,n2=" + address + ",n3=127.0.0.1:3";
    const auto known = leave({});

    EXPECT_THAT(refused({"--data-dir", known.string(), "--accept-loss", old_cluster}),
                HasSubstr("a process responds at " + address + ", the address of 2 (n2)"));

    auto arguments = making(known);
    arguments.emplace_back("--force");
    EXPECT_EQ(run(arguments).code, 0);
}

TEST_F(RecoverCommand, KnocksAtThoseWhoGovernUntilAChangeIsChosen) {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor alive(io, {boost::asio::ip::address_v4::loopback(), 0});
    const std::string address = "127.0.0.1:" + std::to_string(alive.local_endpoint().port());
    initial_cluster = "n1=127.0.0.1:1,n2=" + address + ",n3=127.0.0.1:3";
    const auto known =
        leave({.accepted = 10, .chosen = 2, .executed = 2},
              with_an_undecided_change(
                  {AddMember{.name = "n4", .peer_address = "127.0.0.1:4"}, RemoveMember{2}}));

    EXPECT_THAT(refused({"--data-dir", known.string(), "--accept-loss", old_cluster}),
                HasSubstr("a process responds at " + address));
}

// One lost message, and the change stands behind a gap: the others may have chosen both.
TEST_F(RecoverCommand, KnocksAtNewcomersWhoseAdditionStandsBehindAGap) {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor alive(io, {boost::asio::ip::address_v4::loopback(), 0});
    const std::string address = "127.0.0.1:" + std::to_string(alive.local_endpoint().port());
    const auto known = leave({.accepted = 2, .chosen = 2, .executed = 2});
    const auto change = Bytes(proto::encode(
        entry(ChangeMembers{.based_on = 1,
                            .changes = {AddMember{.name = "n4", .peer_address = address},
                                        RemoveMember{1}, RemoveMember{2}}})));
    log_of({.accepted = 2, .chosen = 2, .executed = 2})
        .commit(std::vector<paxos::Record>{
            paxos::AcceptRecord{{4}, {{.round = 1, .member = {1}}, {change}}}});

    EXPECT_THAT(refused({"--data-dir", known.string(), "--accept-loss", old_cluster}),
                HasSubstr("a process responds at " + address));
}

TEST_F(RecoverCommand, MakesTheClusterThoughNobodyReadsTheReport) {
    const auto known = leave({});
    const auto unread = [&] {
        std::array<int, 2> ends{};
        if (::pipe(ends.data()) != 0) std::exit(99);
        ::close(ends[0]);
        ::dup2(ends[1], STDOUT_FILENO);
        std::exit(run_recover(making(known)));
    };

    EXPECT_EXIT(unread(), testing::ExitedWithCode(1), "the new cluster was created nevertheless");
    EXPECT_TRUE(fs::exists(fresh / "state"));
}

TEST(RecoverOptionsTest, TakeAPaddedRevisionAsDecimal) {
    const std::vector<std::string> arguments{"--data-dir", "a", "--above", "00100"};
    const auto parsed = parse_recover_options(arguments);
    ASSERT_TRUE(parsed);
    EXPECT_EQ(parsed->above, 100U);
}

TEST_F(RecoverCommand, MakesNothingWithinAGivenDirectory) {
    const auto known = leave({.chosen = 4, .executed = 3});
    fs::create_directory_symlink(known, scratch.path() / "link");

    for (const auto& within : {known / "new", known / "a/b/", scratch.path() / "link/new"}) {
        fresh = within;
        const Outcome outcome = run(making(known));

        EXPECT_EQ(outcome.code, 2) << within;
        EXPECT_THAT(outcome.err, HasSubstr("is inside " + known.string()));
        EXPECT_FALSE(fs::exists(within));
    }
    fresh = known / ".." / "beside";
    EXPECT_EQ(run(making(known)).code, 0);
}

// Parses each gaveld command of the text, as gaveld would after it was pasted into a shell.
std::vector<Options> started_with(const std::string& text) {
    std::vector<std::vector<std::string>> commands;
    std::istringstream lines(text);
    bool continues = false;
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        std::string word;
        if (!continues && !(words >> word && word == "gaveld")) continue;
        if (!continues) commands.emplace_back();
        while (words >> word && word != "\\") commands.back().push_back(word);
        continues = line.ends_with('\\');
    }
    std::vector<Options> started;
    for (const auto& command : commands) {
        const auto parsed = parse_options(command, {});
        EXPECT_TRUE(parsed) << parsed.error().what;
        if (parsed) started.push_back(parsed->options);
    }
    return started;
}

TEST(RecoverReport, GivesValidStartCommandsWithAndWithoutTls) {
    using Access = RecoveredAccess;
    for (const char* peer : {"10.0.0.1:7500", "127.0.0.1:7400"}) {
        for (const Access access :
             {Access::off, Access::unrestricted, Access::restricted, Access::reset}) {
            const auto started = started_with(
                start_instructions("/new", {.name = "n1", .peer_address = peer}, access));

            ASSERT_EQ(started.size(), 2U);
            EXPECT_EQ(started[0].tls.clients.mode(), api::TlsMode::require);
            EXPECT_EQ(started[0].tls.peers.mode(), api::TlsMode::require);
            EXPECT_FALSE(started[0].insecure_listen);
            EXPECT_EQ(started[1].insecure_listen, !is_loopback(started[1].listen));
            for (const Options& options : started) {
                EXPECT_EQ(options.socket, access == Access::off ? "" : "/new/gaveld.sock");
                EXPECT_EQ(options.access.is_required,
                          access == Access::restricted || access == Access::reset);
            }
        }
    }
}

TEST(RecoverReport, NeverSuggestsAnOpenCluster) {
    EXPECT_THAT(create_instructions("c", *statemachine::closed_access_state()),
                HasSubstr("--accept-loss c --access keep\n"));
    EXPECT_THAT(create_instructions("c", {}), HasSubstr("--accept-loss c --access reset\n"));
}

TEST(RecoverReport, QuotesPathsForTheShell) {
    EXPECT_EQ(shell_quote("/srv/n-1"), "/srv/n-1");
    EXPECT_EQ(shell_quote("ann's $data"), R"('ann'\''s $data')");
}

TEST(RecoverOptionsTest, AreRefusedInOneLine) {
    const auto error_of = [](const std::vector<std::string>& arguments) {
        const auto parsed = parse_recover_options(arguments);
        return parsed ? "no error" : parsed.error().what;
    };
    EXPECT_EQ(error_of({"--data-dir", "a", "--data-dir", "b"}), "no error");
    EXPECT_THAT(error_of({}), HasSubstr("either --data-dir"));
    EXPECT_THAT(error_of({"--data-dir", ""}), HasSubstr("path is empty"));
    EXPECT_THAT(error_of({"--data-dir", "a", "b"}), HasSubstr("b"));
    EXPECT_THAT(error_of({"--data-dir", "a", "-o", "xml"}), HasSubstr("text or json"));
    EXPECT_THAT(error_of({"--data-dir", "a", "--make-cluster", "b"}),
                HasSubstr("requires --peer-address"));
    EXPECT_THAT(error_of({"--data-dir", "a", "--make-cluster", "b", "--peer-address", "0.0.0.0:1"}),
                HasSubstr("wildcard address"));
    EXPECT_THAT(error_of({"--data-dir", "a", "--make-cluster", "b", "--peer-address", "h"}),
                HasSubstr("not HOST:PORT"));
    EXPECT_THAT(error_of({"--data-dir", "a", "--make-cluster", "b", "--peer-address",
                          std::string(251, 'h') + ":65535"}),
                AllOf(HasSubstr("--peer-address"), HasSubstr("longer than 256 bytes")));
    EXPECT_THAT(error_of({"--data-dir", "a", "--force"}), HasSubstr("require --make-cluster"));
    EXPECT_THAT(error_of({"--data-dir", "a", "--skip-slots", "7,x"}),
                HasSubstr("'7,x' is invalid: expected comma-separated slot numbers"));
    EXPECT_THAT(error_of({"--backup", "a", "--skip-slots", "7"}), HasSubstr("has no log"));
    EXPECT_THAT(error_of({"--data-dir", "a", "--make-cluster", "b", "--peer-address", "h:1",
                          "--name", "N"}),
                HasSubstr("'N' is invalid"));
    std::vector<std::string> many;
    for (std::size_t i = 0; i <= data_dirs_max; ++i) many.insert(many.end(), {"--data-dir", "a"});
    EXPECT_THAT(error_of(many), HasSubstr("at most 32"));
    EXPECT_THAT(parse_recover_options(std::vector<std::string>{"--help"})->print.value(),
                HasSubstr("--make-cluster"));
}

TEST(Knocking, TellsWhoAnswersAndWhoDoesNot) {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor there(io, {boost::asio::ip::address_v4::loopback(), 0});
    const auto port = there.local_endpoint().port();
    boost::asio::ip::tcp::acceptor gone(io, {boost::asio::ip::address_v4::loopback(), 0});
    const auto closed = gone.local_endpoint().port();
    gone.close();

    const auto knocks =
        knock_at({{"127.0.0.1", port}, {"127.0.0.1", closed}}, std::chrono::milliseconds(2'000));

    ASSERT_EQ(knocks.size(), 2U);
    EXPECT_TRUE(knocks[0].answered);
    EXPECT_FALSE(knocks[1].answered);
    EXPECT_THAT(knocks[1].said, HasSubstr("refused"));
}

}  // namespace
}  // namespace gavel::daemon
