// What a store makes of a disk that lies, and of a folder that is not its own.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <set>
#include <thread>

#include "base/prng.h"
#include "persistence/failure.h"
#include "persistence/lmdb/owner.h"
#include "persistence/lmdb/record.h"
#include "persistence/log/journal.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_store.h"
#include "persistence/survivor.h"
#include "proto/codec.h"
#include "tests/unit/persistence/scratch.h"
#include "tests/unit/persistence/state_in_tables.h"

namespace gavel::persistence {
namespace {

namespace fs = std::filesystem;
using namespace paxos;  // NOLINT(google-build-using-namespace)
using testing::AllOf;
using testing::ElementsAre;
using testing::ExitedWithCode;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

constexpr Ballot promised{.round = 0x12'3456'789A, .member = {0xBCDE}};
constexpr Ballot accepted_values{.round = 3, .member = {1}};

class DataDirectory : public testing::Test {
protected:
    Result<LogStore, StorageError> open(std::optional<Identity> fresh = sample_identity()) {
        return LogStore::open({data, small_map}, std::move(fresh));
    }
    // A log with a promise and four accepted slots.
    void fill() {
        LogStore log = open().value();
        log.commit(std::vector<Record>{PromiseRecord{promised}, AttemptRecord{accepted_values}});
        std::vector<Record> records;
        for (const std::uint64_t slot : {1U, 2U, 3U, 4U}) {
            records.emplace_back(
                AcceptRecord{{slot}, {accepted_values, {"marked value " + std::to_string(slot)}}});
        }
        log.commit(records);
        log.settle();
    }
    std::string refusal(std::optional<Identity> fresh = sample_identity()) {
        auto opened = open(std::move(fresh));
        if (opened) return "";
        EXPECT_THAT(opened.error().what, Not(HasSubstr("\n"))) << "one line";
        return opened.error().what;
    }

    ScratchFolder folder;
    fs::path data = folder.path() / "data";
    fs::path log_file = data / "log" / "data.mdb";
};

TEST_F(DataDirectory, IsItsOwnersAlone) {
    LogStore log = open().value();

    const auto permissions = [](const fs::path& path) { return fs::status(path).permissions(); };
    EXPECT_EQ(permissions(data), fs::perms::owner_all);
    EXPECT_EQ(permissions(data / "log"), fs::perms::owner_all);
    for (const auto& file : {data / "lock", data / "log" / "data.mdb", data / "log" / "lock.mdb"}) {
        EXPECT_EQ(permissions(file), fs::perms::owner_read | fs::perms::owner_write) << file;
    }
}

TEST_F(DataDirectory, IsOpenOnce) {
    std::optional<LogStore> log = open().value();
    EXPECT_THAT(refusal(),
                AllOf(HasSubstr("in use by another gaveld"), HasSubstr(std::to_string(getpid()))));

    log.reset();
    EXPECT_EQ(refusal(), "");
}

TEST_F(DataDirectory, ThatIsNotThereNeedsAnIdentity) {
    EXPECT_THAT(refusal(std::nullopt), HasSubstr("no Gavel data found"));
    EXPECT_FALSE(fs::exists(data)) << "and nothing was made";
}

TEST_F(DataDirectory, OfAnotherMemberIsRefusedAndLeftAlone) {
    fill();
    const std::string before = file_bytes(log_file);
    Identity other_cluster = sample_identity();
    other_cluster.cluster_id = "decaf";
    Identity other_name = sample_identity();
    other_name.name = "n3";
    Identity other_number = sample_identity();
    other_number.member = 3;
    Identity other_alpha = sample_identity();
    other_alpha.alpha = 8;

    EXPECT_THAT(refusal(other_cluster), HasSubstr("belongs to cluster 00c0ffee, not to"));
    EXPECT_THAT(refusal(other_name), HasSubstr("belongs to member 'n2' (ID 2), not to"));
    EXPECT_THAT(refusal(other_number), HasSubstr("belongs to member 'n2' (ID 2), not to"));
    EXPECT_THAT(refusal(other_alpha), HasSubstr("alpha 512"));
    EXPECT_EQ(file_bytes(log_file), before);
}

TEST_F(DataDirectory, KeepsItsIncarnationWhateverIsDrawnLater) {
    fill();
    Identity again = sample_identity();
    again.incarnation = 1;

    EXPECT_EQ(open(again).value().identity(), sample_identity());
}

TEST_F(DataDirectory, OfANewerFormatIsRefusedAndLeftAlone) {
    fill();
    {
        const lmdb::Environment environment((data / "log").string(), small_map, 8);
        lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::write);
        Identity newer = sample_identity();
        newer.format_level = statemachine::newest_level + 1;
        write_owner(transaction, transaction.table("meta", 0), newer);
        transaction.commit();
    }
    const std::string before = file_bytes(log_file);

    EXPECT_THAT(refusal(), HasSubstr("format level 10, but this gaveld supports levels up to 9"));
    EXPECT_THAT(refusal(std::nullopt), HasSubstr("format level 10"));
    EXPECT_EQ(file_bytes(log_file), before);
}

TEST_F(DataDirectory, WhoseStateIsNewerIsNotTakenForDamagedWhateverItsTables) {
    fill();
    fs::create_directory(data / "state");
    {
        const lmdb::Environment environment((data / "state").string(), small_map, 8);
        lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::write);
        raise_level(transaction, transaction.table("meta", MDB_CREATE), 99);
        transaction.commit();
    }
    const auto survivor = Survivor::open(data);
    ASSERT_FALSE(survivor);
    EXPECT_THAT(survivor.error().what, HasSubstr("format level 99"));
}

TEST_F(DataDirectory, IsNotMadeAmongForeignFiles) {
    fs::create_directories(data);
    write_file(data / "homework.txt", "");

    EXPECT_THAT(refusal(), AllOf(HasSubstr("not a Gavel data directory"), HasSubstr("homework")));
    EXPECT_EQ(std::distance(fs::directory_iterator(data), {}), 1) << "nothing was added";
}

TEST_F(DataDirectory, IsMadeInAnEmptyFolderOrWhereAFirstStartWasCutShort) {
    fs::create_directories(data / "log");
    write_file(data / "lock", "");
    fs::create_directories(data / "lost+found");

    EXPECT_EQ(refusal(), "");
}

TEST_F(DataDirectory, IsMadeOverTheLockAndTheJournalOfAFirstStartThatWasCutShort) {
    for (const std::string& journal :
         {std::string(), std::string(5'000, '\0'), std::string(Journal::file_bytes, 'b')}) {
        fs::remove_all(data);
        fs::create_directories(data / "log");
        write_file(data / "lock", "4194304\n");
        write_file(data / "log/journal", journal);

        EXPECT_EQ(refusal(), "") << journal.size();
    }
}

TEST_F(DataDirectory, IsNotMadeOverForeignFilesThatHaveTheNamesOfItsOwn) {
    for (const std::string name : {"lock", "log/journal"}) {
        fs::remove_all(data);
        fs::create_directories(data / "log");
        write_file(data / name, "dear diary");

        EXPECT_THAT(refusal(), HasSubstr("not a Gavel data directory: its '" + name + "'"));
        EXPECT_EQ(file_bytes(data / name), "dear diary");
        EXPECT_FALSE(fs::exists(log_file));
    }
}

TEST_F(DataDirectory, ThatIsRefusedKeepsAForeignLockWhateverItsLogIs) {
    for (const std::string& log : {std::string(), std::string(16'384, 'x')}) {
        fs::remove_all(data);
        fs::create_directories(data / "log");
        write_file(log_file, log);
        write_file(data / "lock", "dear diary");

        EXPECT_THAT(refusal(), HasSubstr("not a Gavel data directory"));
        EXPECT_EQ(file_bytes(data / "lock"), "dear diary");
    }
}

TEST_F(DataDirectory, IsNotBegunBesideAFileNamedState) {
    fs::create_directories(data);
    write_file(data / "state", "of the union");

    EXPECT_THAT(refusal(), HasSubstr("it contains 'state'"));
    EXPECT_FALSE(fs::exists(data / "log"));
}

TEST_F(DataDirectory, WithATableOfAnotherKindIsRefused) {
    fill();
    {
        const lmdb::Environment environment((data / "log").string(), small_map, 8);
        lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::write);
        lmdb::check(mdb_drop(transaction.get(), transaction.table("pieces", 0), 1), "drop");
        transaction.table("pieces", MDB_CREATE | MDB_INTEGERKEY | MDB_REVERSEKEY);
        transaction.commit();
    }

    EXPECT_THAT(refusal(), AllOf(HasSubstr("the type of a table"), HasSubstr("rejoin it")));
}

TEST_F(DataDirectory, IsNotMadeAnewBesideAState) {
    fs::create_directories(data / "state");
    write_file(data / "state" / "data.mdb", "something");

    EXPECT_THAT(refusal(), HasSubstr("has lost its votes"));
}

TEST_F(DataDirectory, WithABlankLogBesideItsStateIsRefusedAndKeepsItsJournal) {
    fill();
    {
        const StateStore state = StateStore::open({data, sample_identity(), small_map}).value();
    }
    write_file(log_file, "");
    const std::string journal = file_bytes(data / "log" / "journal");

    EXPECT_THAT(refusal(), HasSubstr("has lost its votes"));
    EXPECT_THAT(refusal(), HasSubstr("has lost its votes")) << "again";
    EXPECT_EQ(file_bytes(data / "log" / "journal"), journal);
}

TEST_F(DataDirectory, WithSomethingElsesFilesIsRefused) {
    fs::create_directories(data / "log");
    write_file(log_file, std::string(16'384, 'x'));
    EXPECT_THAT(refusal(), HasSubstr("not a Gavel data directory"));

    fs::remove_all(data);
    fs::create_directories(data / "log");
    {
        const lmdb::Environment environment((data / "log").string(), small_map, 8);
        lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::write);
        transaction.put(transaction.table("theirs", MDB_CREATE), "key", 1)[0] = 'v';
        transaction.commit();
    }
    EXPECT_THAT(refusal(), HasSubstr("not a Gavel data directory"));
}

TEST_F(DataDirectory, ThatCannotBeMadeIsRefused) {
    write_file(folder.path() / "file", "");
    data = folder.path() / "file" / "data";
    EXPECT_THAT(refusal(), HasSubstr("Not a directory"));

    data = "/proc/gavel/data";
    EXPECT_THAT(refusal(), HasSubstr("/proc/gavel: cannot be created"));
}

TEST_F(DataDirectory, CutOffInTheMiddleIsRefused) {
    {
        LogStore log = open().value();
        log.commit(
            std::vector<Record>{AcceptRecord{{1}, {accepted_values, {std::string(100'000, 'v')}}}});
    }
    fs::resize_file(log_file, 50'000);

    EXPECT_THAT(refusal(), HasSubstr("shorter than its pages"));
}

// LMDB does not write what one transaction takes at the end of the file and gives back: here some
// pages of long values in whose place others were chosen.
TEST_F(DataDirectory, ThatLacksNothingButFreePagesIsWhole) {
    Prng prng(1);
    const auto some_value = [&prng] {
        return paxos::Value{std::string(prng.chance(50) ? prng.below(300'000) : 9, 'v')};
    };
    std::size_t written = 0;
    std::size_t whole = 0;
    for (std::uint64_t slot = 1; slot < 400 && written >= whole; slot += 4) {
        {
            LogStore log = open().value();
            std::vector<Record> records;
            for (std::uint64_t i = 0; i < 4; ++i) {
                records.emplace_back(AcceptRecord{{slot + i}, {accepted_values, some_value()}});
            }
            for (std::uint64_t i = 0; i < 4; ++i) {
                records.emplace_back(ChosenRecord{{slot + prng.below(4)}, some_value()});
            }
            log.commit(records);
            log.settle();
        }
        constexpr std::size_t page = 4'096;
        constexpr std::size_t last_page_at = 136;  // MDB_meta::mm_last_pg, of the first two pages.
        const std::string file = file_bytes(log_file);
        const auto last = std::max(number_at_front(file.substr(last_page_at)),
                                   number_at_front(file.substr(page + last_page_at)));
        whole = (last + 1) * page;
        written = (file.find_last_not_of('\0') / page + 1) * page;
    }
    ASSERT_LT(written, whole) << "else nothing was tried";
    fs::resize_file(log_file, written);

    EXPECT_EQ(refusal(), "");
}

TEST_F(DataDirectory, WithADamagedIdentityIsRefused) {
    fill();
    ASSERT_GT(flip(log_file, "00c0ffee"), 0U);

    EXPECT_THAT(refusal(), HasSubstr("identity record"));
}

TEST_F(DataDirectory, WithADamagedTreeIsRefused) {
    fill();
    // Every page but the two that say where the trees begin.
    std::string bytes = file_bytes(log_file);
    std::fill(bytes.begin() + 8'192, bytes.end(), '\0');
    write_file(log_file, bytes);

    EXPECT_NE(refusal(), "");
}

TEST_F(DataDirectory, WithoutItsJournalIsRefused) {
    fill();
    fs::remove(data / "log" / "journal");

    EXPECT_THAT(refusal(), HasSubstr("has lost its votes"));
}

// Each would pass for one in which everything has settled, and what it does not hold, acknowledged
// or not, for what never was.
TEST_F(DataDirectory, WithAJournalThatIsNotItsOwnOrWasSetBackIsRefused) {
    {
        LogStore log = open().value();
    }
    const fs::path journal = data / "log" / "journal";
    const std::string older = file_bytes(journal);
    const std::string blank(2 * Journal::half_bytes, '\0');
    Identity another = sample_identity();
    another.incarnation += 1;
    {
        LogStore log = LogStore::open({folder.path() / "other", small_map}, another).value();
    }
    const std::string foreign = file_bytes(folder.path() / "other" / "log" / "journal");
    const auto expect_refused = [&](const std::string& content) {
        const std::string own = file_bytes(journal);
        const std::string tables = file_bytes(log_file);
        write_file(journal, content);
        EXPECT_THAT(refusal(), AllOf(HasSubstr("journal"),
                                     HasSubstr("rejoin it with an empty data directory")));
        EXPECT_EQ(file_bytes(log_file), tables) << "left as it was";
        write_file(journal, own);
    };
    expect_refused(blank);
    expect_refused(foreign);

    fill();
    expect_refused(blank);
    expect_refused(foreign);
    expect_refused(older);

    EXPECT_EQ(refusal(), "");
}

// The tables as they were before the last settling, and the journal as it was at its end: so they
// stand when the machine stops in the middle of it, while commits go on.
TEST_F(DataDirectory, KeepsWhatBothHalvesOfTheJournalHeldWhenSettlingWasCutShort) {
    const auto commit = [](LogStore& log, std::uint64_t slot) {
        log.commit(std::vector<Record>{AcceptRecord{{slot}, {accepted_values, {"v"}}}});
    };
    std::uint64_t slot = 0;
    for (int round = 0; round < 5; ++round) {
        std::string tables;
        {
            LogStore log = open().value();
            log.commit(std::vector<Record>{PromiseRecord{promised}});
            for (int i = 0; i < round; ++i) commit(log, ++slot);
            if (round % 2 == 1) log.settle();
            for (int i = 0; i < 3; ++i) commit(log, ++slot);
            tables = file_bytes(log_file);
            log.settle();
            for (int i = 0; i < 1 + round; ++i) commit(log, ++slot);
        }
        write_file(log_file, tables);

        for (int times = 0; times < 2; ++times) {
            LogStore log = open().value();
            const Durable durable = log.recover({}).value();
            ASSERT_THAT(durable.log, SizeIs(slot)) << round;
            EXPECT_THAT(durable.faulty, IsEmpty());
        }
    }
}

// However often, and whether or not anything is written meanwhile.
TEST_F(DataDirectory, IsOpenedAgainAndAgain) {
    std::uint64_t slot = 0;
    for (int round = 0; round < 4; ++round) {
        for (int i = 0; i < 5; ++i) {
            LogStore log = open().value();
            EXPECT_THAT(log.recover({}).value().log, SizeIs(slot));
        }
        LogStore log = open().value();
        for (int i = 0; i <= round; ++i) {
            log.commit(std::vector<Record>{AcceptRecord{{++slot}, {accepted_values, {"v"}}}});
            if (i % 2 == 1) log.settle();
        }
    }
}

// What a crash makes of the batch under way, at any moment of the life of a journal.
TEST_F(DataDirectory, IsOpenedAfterAnyBatchWasTorn) {
    const fs::path journal = data / "log" / "journal";
    std::uint64_t slot = 0;
    for (int round = 0; round < 12; ++round) {
        std::string before;
        {
            LogStore log = open().value();
            log.commit(std::vector<Record>{PromiseRecord{promised}});
            for (int i = 0; i < round % 4; ++i) {
                log.commit(std::vector<Record>{AcceptRecord{{++slot}, {accepted_values, {"v"}}}});
                if (i != round % 3) continue;
                for (int times = 0; times <= round % 2; ++times) log.settle();
            }
            before = file_bytes(journal);
            log.commit(std::vector<Record>{AcceptRecord{{slot + 1}, {accepted_values, {"torn"}}}});
        }
        std::string torn = file_bytes(journal);
        for (std::size_t at = 0; at < torn.size(); at += Journal::block_bytes) {
            if (torn.compare(at, 64, before, at, 64) != 0) torn[at + 20] ^= 1;
        }
        ASSERT_NE(torn, file_bytes(journal));
        write_file(journal, torn);

        LogStore log = open().value();
        ASSERT_THAT(log.recover({}).value().log, SizeIs(slot)) << round;
    }
}

TEST_F(DataDirectory, WithADamagedEntryReportsItAndGoesOn) {
    fill();
    ASSERT_GT(flip(log_file, "marked value 2"), 0U);

    LogStore log = open().value();
    const Durable durable = log.recover({}).value();

    EXPECT_THAT(durable.faulty, ElementsAre(Slot{2}));
    EXPECT_THAT(durable.log, SizeIs(3));
    EXPECT_EQ(durable.promised, promised);
    EXPECT_THAT(log.read_chosen({2}, 100), IsEmpty()) << "nor is it handed on";

    log.commit(std::vector<Record>{ChosenRecord{{2}, {"learned anew"}}});
    EXPECT_THAT(log.recover({}).value().faulty, IsEmpty());
}

// Such an entry stands in pieces.
TEST_F(DataDirectory, WithDamageInALongEntryReportsItAndGoesOn) {
    const std::string value = std::string(6'000, 'v') + "marked value" + std::string(6'000, 'v');
    {
        LogStore log = open().value();
        log.commit(
            std::vector<Record>{AcceptRecord{{1}, {accepted_values, {value}}},
                                AcceptRecord{{2}, {accepted_values, {std::string(6'000, 'w')}}}});
        log.settle();
    }
    ASSERT_GT(flip(log_file, "marked value"), 0U);

    LogStore log = open().value();
    EXPECT_THAT(log.recover({}).value().faulty, ElementsAre(Slot{1}));
    EXPECT_THAT(log.recover({}).value().log, SizeIs(1));

    log.commit(std::vector<Record>{ChosenRecord{{1}, {value}}});
    EXPECT_THAT(log.recover({}).value().faulty, IsEmpty());
    log.settle();
    EXPECT_EQ(log.recover({}).value().log.at({1}).proposal.value.command, Bytes(value));
}

TEST_F(DataDirectory, TakesAnEntryInAnothersPlaceForDamaged) {
    fill();
    {
        const lmdb::Environment environment((data / "log").string(), small_map, 8);
        lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::write);
        const MDB_dbi table = transaction.table("log", MDB_INTEGERKEY);
        const std::uint64_t from = 3;
        const std::uint64_t to = 4;
        const auto key = [](const std::uint64_t& slot) {
            return std::string_view(reinterpret_cast<const char*>(&slot), sizeof(slot));
        };
        const std::string record(*transaction.find(table, key(from)));
        record.copy(transaction.put(table, key(to), record.size()), record.size());
        transaction.commit();
    }

    EXPECT_THAT(open().value().recover({}).value().faulty, ElementsAre(Slot{4}));
}

TEST_F(DataDirectory, ThatWasRetiredStaysRefusedWhenTheNameOfThatMarkIsDamaged) {
    EXPECT_TRUE(open().value().try_to_retire({7}));
    ASSERT_GT(flip(log_file, "retired"), 0U);

    EXPECT_THAT(refusal(), HasSubstr("metadata keys"));
}

TEST_F(DataDirectory, DoesNotGoBackToTheCommitBeforeItsLast) {
    fill();
    const std::string intact = file_bytes(log_file);
    constexpr std::size_t first = 144;  // MDB_meta::mm_txnid, of the first two pages.
    constexpr std::size_t second = 4'096 + first;
    const auto number = [&](std::size_t at) { return number_at_front(intact.substr(at)); };
    const auto [older, newer] = std::minmax(
        {first, second}, [&](auto one, auto other) { return number(one) < number(other); });

    for (const auto& [at, wrong] :
         {std::pair(older, number(older) | 1U << 20U), std::pair(newer, number(older))}) {
        write_file(log_file, std::string(intact).replace(at, number_bytes, packed(wrong)));
        EXPECT_THAT(refusal(), HasSubstr("transaction number")) << wrong;
    }
}

TEST_F(DataDirectory, OfLevelTwoForgetsNothingByACommitNumberThatIsOffByTwo) {
    using Batch = std::vector<paxos::Record>;
    const paxos::Value large{Bytes(std::string(Journal::half_bytes / 2, 'x'))};
    const Batch promise{paxos::PromiseRecord{{7, {2}}}};
    for (const Batch& last : {promise, Batch{paxos::ChosenRecord{{1}, large}}}) {
        {
            auto log = open().value();
            ASSERT_TRUE(log.marked() == 2 || log.try_to_mark(2));
            log.commit(Batch{paxos::AttemptRecord{{log.boot(), {1}}}});
            log.commit(last);
        }
        const std::string intact = file_bytes(log_file);
        constexpr std::array<std::size_t, 2> places{144, 4'096 + 144};
        const auto number = [&](std::size_t at) { return number_at_front(intact.substr(at)); };
        const auto [older, newer] = std::ranges::minmax(places, {}, number);

        for (const auto& [at, wrong] :
             {std::pair(older, number(older) + 2), std::pair(newer, number(newer) - 2)}) {
            write_file(log_file, std::string(intact).replace(at, number_bytes, packed(wrong)));
            EXPECT_THAT(refusal(), HasSubstr("lack a transaction")) << wrong;
            EXPECT_THAT(Survivor::open(data).error().what, HasSubstr("lack a transaction"));
        }
        write_file(log_file, intact);
        EXPECT_EQ(open().value().recover({}).value().promised.round, 7U);
    }
}

TEST_F(DataDirectory, WhoseStateCannotBeLookedAtIsNotSaidToHaveNone) {
    fill();
    fs::create_directory_symlink("state", data / "state");

    EXPECT_FALSE(StateStore::open_to_read(data).error().nothing_there);
}

// The two copies of the promise have different sums, for they stand in different tables.
TEST_F(DataDirectory, SurvivesTheLossOfOneCopyOfThePromise) {
    const std::string number = packed(promised.number());
    std::set<std::string> sums;
    fill();
    const std::string intact = file_bytes(log_file);
    flip(log_file, number, [&](std::string_view sum) {
        sums.emplace(sum);
        return false;
    });
    ASSERT_THAT(sums, SizeIs(2));

    for (const auto& damaged : sums) {
        write_file(log_file, intact);
        ASSERT_GT(flip(log_file, number, [&](std::string_view sum) { return sum == damaged; }), 0U);

        EXPECT_EQ(open().value().recover({}).value().promised, promised);

        // Opening wrote both again.
        EXPECT_EQ(open().value().recover({}).value().promised, promised);
    }
}

TEST_F(DataDirectory, ThatLostItsPromiseNeverVotesAgain) {
    fill();
    ASSERT_GT(flip(log_file, packed(promised.number())), 1U);

    EXPECT_THAT(refusal(), AllOf(HasSubstr("promise"), HasSubstr("rejoin it")));
}

TEST_F(DataDirectory, ThatLostItsHighestAttemptNeverVotesAgain) {
    fill();
    ASSERT_GT(flip(log_file, packed(accepted_values.number())), 0U);

    EXPECT_THAT(refusal(), HasSubstr("highest attempted ballot"));
}

using Storage = DataDirectory;

TEST_F(Storage, EndsTheProcessWhenItsMapIsFull) {
    const auto fill_up = [this] {
        LogStore log = LogStore::open({data, 1 << 20}, sample_identity()).value();
        for (std::uint64_t slot = 1; slot < 100; ++slot) {
            log.commit(std::vector<Record>{
                AcceptRecord{{slot}, {accepted_values, {std::string(50'000, 'v')}}}});
        }
    };

    EXPECT_EXIT(fill_up(), ExitedWithCode(storage_exit_code),
                "^gaveld: the log storage failed to .*MDB_MAP_FULL.*larger --log-map-size\\.\n$");

    // What was committed before is all there, and a larger map lets it go on.
    LogStore log = LogStore::open({data, small_map}, std::nullopt).value();
    const Durable durable = log.recover({}).value();
    EXPECT_GT(durable.log.size(), 10U);
    EXPECT_EQ(durable.log.rbegin()->first.number, durable.log.size()) << "without a gap";
    EXPECT_THAT(durable.faulty, IsEmpty());
}

TEST_F(Storage, EndsTheProcessWhenACommitFails) {
    const auto write_beyond_the_limit = [this] {
        LogStore log = open().value();
        std::signal(SIGXFSZ, SIG_IGN);
        const rlimit limit{40'000, 40'000};
        setrlimit(RLIMIT_FSIZE, &limit);
        log.commit(
            std::vector<Record>{AcceptRecord{{1}, {accepted_values, {std::string(200'000, 'v')}}}});
    };

    EXPECT_EXIT(write_beyond_the_limit(), ExitedWithCode(storage_exit_code),
                "^gaveld: the log storage failed to commit: .*restart\\.\n$");

    EXPECT_THAT(open().value().recover({}).value().log, IsEmpty());
}

TEST_F(Storage, EndsTheProcessThoughNobodyReadsWhatItSays) {
    const auto fail_unheard = [] {
        block_stderr();
        end_process("log", {"commit", EIO});
    };

    EXPECT_EXIT(fail_unheard(), ExitedWithCode(storage_exit_code), "");
}

// Only the thread sanitizer sees whether the two race.
TEST_F(Storage, ThatFailsUnderTwoThreadsAtOnceEndsTheProcess) {
    const auto fail_twice = [] {
        block_stderr();
        const std::jthread other([] { end_process("log", {"commit", EIO}); });
        end_process("log", {"commit", EIO});
    };

    EXPECT_EXIT(fail_twice(), ExitedWithCode(storage_exit_code), "");
}

TEST_F(Storage, OfTheStateEndsTheProcessToo) {
    const auto fail = [this] {
        StateStore state = StateStore::open({data, sample_identity(), small_map}).value();
        fs::create_directory(data / "state/1-1.rows.new");
        state.commit({}, {.slot = {1}});
    };

    EXPECT_EXIT(fail(), ExitedWithCode(storage_exit_code),
                "^gaveld: the state storage failed to create a row file");

    const auto globals = StateStore::open({data, sample_identity(), small_map})
                             .value()
                             .load([](const statemachine::Row&) { FAIL() << "all or nothing"; });
    EXPECT_FALSE(globals.value().has_value());
}

// As a page that the disk does not give; gaveld says what to do then.
TEST_F(Storage, OfTheStateWithABlankPageIsAsOneThatCannotBeRead) {
    {
        std::vector<statemachine::Row> rows;
        for (int i = 0; i < 100; ++i) {
            const std::string key = std::to_string(100'000 + i);
            rows.push_back({{statemachine::Table::keys, key},
                            std::make_shared<const statemachine::KeyValue>(statemachine::KeyValue{
                                .key = key, .value = std::string(900, 'v')})});
        }
        write_state_in_tables(data, sample_identity(), rows, {{.slot = {1}}});
    }
    const fs::path file = data / "state" / "data.mdb";
    std::string bytes = file_bytes(file);
    constexpr std::size_t page = 4'096;
    constexpr std::size_t flags = 10;  // In the page's head.
    constexpr char leaf = 2;
    for (std::size_t at = 0; at < bytes.size(); at += page) {
        const bool holds_it = bytes.substr(at, page).find("100050") != std::string::npos;
        if (holds_it && (bytes[at + flags] & leaf) != 0) bytes.replace(at, page, page, '\0');
    }
    write_file(file, bytes);
    const auto load = [this] {
        std::signal(SIGBUS, [](int) { ::_exit(storage_exit_code); });
        const StateStore state = StateStore::open({data, sample_identity(), small_map}).value();
        static_cast<void>(state.load([](const statemachine::Row&) {}));
    };

    EXPECT_EXIT(load(), ExitedWithCode(storage_exit_code), "");
}

}  // namespace
}  // namespace gavel::persistence
