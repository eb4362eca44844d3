// These tests cover the state in row files through StateStore.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "persistence/state/compactor.h"
#include "persistence/state/state_store.h"
#include "tests/unit/persistence/state_in_files.h"

namespace gavel::persistence {
namespace {

using statemachine::Revision;
using testing::ElementsAre;
using testing::HasSubstr;

TEST_F(StateInFiles, ThatIsFreshHoldsNothing) {
    EXPECT_FALSE(store().load([](const statemachine::Row&) { FAIL(); }).value());
    EXPECT_EQ(store().snapshot().value(), nullptr);
}

TEST_F(StateInFiles, MatchesTheModelThroughCommitsMergesSnapshotsAndRestarts) {
    Prng prng(7);
    std::unique_ptr<StateReader> snapshot;
    Model at_snapshot;
    Revision replaced = 0;
    for (int round = 0; round < 400; ++round) {
        Changes changes;
        for (auto count = prng.below(prng.chance(10) ? 400 : 8); count > 0; --count) {
            // Some names are prefixes of others, and some have bytes above 127.
            const std::string key =
                std::to_string(prng.below(300)) + (prng.chance(30) ? "\xC3\xA4" : "");
            const std::size_t size = prng.below(prng.chance(2) ? 300'000 : 2'000);
            changes[key] = prng.chance(30) ? std::nullopt : std::optional(size);
        }
        if (prng.chance(2)) {
            replace(changes);
            replaced = slot;
        } else {
            commit(changes);
        }
        if (prng.chance(50)) store().tidy();
        if (!prng.chance(10)) continue;
        if (snapshot != nullptr) {
            ASSERT_TRUE(read_whole(*snapshot, 1 + prng.below(50'000)) == at_snapshot);
        }
        snapshot.reset();
        if (prng.chance(50)) expect_model(open());
        ASSERT_EQ(store().replaced(), replaced);
        snapshot = store().snapshot().value();
        at_snapshot = model;
    }
    snapshot.reset();
    close();
    expect_model(StateStore::open_to_read(folder.path()).value());
}

TEST_F(StateInFiles, GivesASnapshotFromAnyRowOn) {
    commit(many(500, 1'000));
    commit({{"k17", std::nullopt}, {"k170", 5}});
    const auto snapshot = store().snapshot().value();

    for (auto at = model.rbegin(); std::next(at) != model.rend(); ++at) {
        const auto piece = snapshot->read(std::next(at)->first, 1).value();
        ASSERT_EQ(piece.rows.size(), 1U);
        EXPECT_EQ(piece.rows[0].key, at->first);
        EXPECT_EQ(piece.last, at == model.rbegin());
    }
}

TEST_F(StateInFiles, WritesLittleForASmallCommit) {
    commit(many(100, 100'000));
    const auto large = std::filesystem::last_write_time(path_of("1-1.rows"));

    for (int round = 0; round < 100; ++round) {
        commit({{"small", 10}});
        tidy();
        ASSERT_LE(names().size(), MergePlan::files_max);
    }

    EXPECT_EQ(std::filesystem::last_write_time(path_of("1-1.rows")), large);
    expect_model(open());
}

TEST_F(StateInFiles, MergesAllFilesOnceAfterAnErasureAlsoAfterARestart) {
    commit(many(10, 100));
    const auto commit_with_erasure = [this, erasure = slot + 1] {
        const auto rows = rows_for({{"k3", 5}});
        store().commit(rows, {.slot = {slot}, .erased_at = erasure});
    };
    commit_with_erasure();
    expect_model(open());

    tidy();
    commit_with_erasure();
    tidy();

    EXPECT_THAT(names(), ElementsAre("1-2.rows", "3-3.rows"));
}

TEST_F(StateInFiles, KeepsARowDeletedThroughAMergeOfTheNewerFiles) {
    commit(many(10, 10'000));
    commit({{"k3", std::nullopt}});
    for (std::size_t round = 1; round < MergePlan::files_max; ++round) commit({{"small", 10}});

    tidy();

    EXPECT_THAT(names(), ElementsAre("1-1.rows", "2-17.rows"));
    expect_model(open());
}

TEST_F(StateInFiles, StaysBoundedThoughCommitsLeaveNoTimeToTidy) {
    for (int round = 0; round < 40; ++round) {
        commit(many(20, 100'000));
        ASSERT_LE(bytes_of_files(), 5 * store().bytes_used());
    }
    for (int round = 0; round < 100; ++round) {
        commit({{"small", 10}});
        ASSERT_LE(names().size(), MergePlan::files_max + MergePlan::concurrent_commits_max + 2);
    }
    expect_model(open());
}

TEST_F(StateInFiles, CountsLiveRowsAndFreesTheSpaceOfOthers) {
    commit(many(50'000, 200));
    const auto bytes = static_cast<double>(bytes_of_files());
    const std::uint64_t counted = store().bytes_used();
    EXPECT_NEAR(static_cast<double>(counted), bytes, bytes / 20);
    commit(many(50'000, 200));
    EXPECT_EQ(store().bytes_used(), counted);
    expect_model(open());
    EXPECT_EQ(store().bytes_used(), counted);

    commit(many(50'000, std::nullopt));

    EXPECT_LT(store().bytes_used(), 10'000U);
    tidy();
    EXPECT_LT(bytes_of_files(), 1'000U);
}

TEST_F(StateInFiles, FreesAReplacedFileGraduallyUnlessItHasAHardLink) {
    commit(many(70, 100'000));
    commit(many(60, 100'000));
    open();
    std::ifstream unnamed(path_of("1-1.rows"));
    std::filesystem::create_hard_link(path_of("2-2.rows"), folder.path() / "link");
    const auto linked_bytes = std::filesystem::file_size(folder.path() / "link");

    replace({{"other", 1}});
    tidy();

    EXPECT_THAT(std::streamoff(unnamed.seekg(0, std::ios::end).tellg()),
                testing::AllOf(testing::Gt(0), testing::Le(2 << 20)));
    EXPECT_EQ(std::filesystem::file_size(folder.path() / "link"), linked_bytes);
}

TEST_F(StateInFiles, KeepsAndCountsWhatASnapshotReads) {
    commit(many(20, 100'000));
    auto snapshot = store().snapshot().value();
    const Model before = model;
    const std::uint64_t bytes = bytes_of_files();

    replace({{"other", 1}});
    tidy();

    EXPECT_THAT(names(), ElementsAre("1-1.rows", "1-2.rows")) << "a start after a kill frees it";
    EXPECT_EQ(store().bytes_held(), bytes);
    EXPECT_GT(store().look().space.file_bytes, bytes);
    EXPECT_FALSE(store().look().has_lost_file);
    EXPECT_TRUE(read_whole(*snapshot) == before);
    snapshot.reset();
    tidy();
    EXPECT_THAT(names(), ElementsAre("1-2.rows"));
    EXPECT_EQ(store().bytes_held(), 0U);
    EXPECT_LT(store().look().space.file_bytes, 10'000U);
}

TEST_F(StateInFiles, DelaysALargeMergeForASnapshotWhenSpaceIsShort) {
    commit(many(28, 1U << 20U));
    const auto snapshot = store().snapshot().value();

    for (int round = 0; round < 40; ++round) {
        commit({{"k0", 1U << 20U}});
        tidy();
    }

    EXPECT_EQ(store().bytes_held(), 0U);
    EXPECT_LT(bytes_of_files(), small_map * 3 / 4);
    commit(many(28, 1U << 20U));
    tidy();
    EXPECT_GT(store().bytes_held(), 28U << 20U) << "too much is stale by now";
}

TEST_F(StateInFiles, DropsAMergeAtAStop) {
    for (int round = 0; round < 2; ++round) commit(many(12, 1U << 20U));
    commit({{"k0", 1U << 20U}, {"k1", 1U << 20U}});
    store().tidy();
    ASSERT_EQ(names().count("1-3.rows.new"), 1U);

    store().stop_merging();
    commit({{"last", 1}});

    EXPECT_THAT(names(), ElementsAre("1-1.rows", "2-2.rows", "3-3.rows", "4-4.rows"));
}

TEST_F(StateInFiles, IgnoresAndThenRemovesWhatACrashLeftOfAMerge) {
    commit(many(20, 100'000));
    const std::string merged_away = file_bytes(path_of("1-1.rows"));
    commit(many(20, std::nullopt));
    tidy();
    close();
    write_file(path_of("1-1.rows"), merged_away);
    write_file(path_of("3-3.rows.new"), "torn");
    write_file(path_of("notes.rows"), "not ours");

    expect_model(open());
    EXPECT_EQ(names().size(), 4U) << "a start that may yet be refused removes nothing";
    EXPECT_GT(store().look().space.file_bytes, merged_away.size()) << "they are its own";
    tidy();

    EXPECT_THAT(names(), ElementsAre("1-2.rows", "notes.rows"));
    EXPECT_LT(store().look().space.file_bytes, merged_away.size());
}

TEST_F(StateInFiles, DetectsEveryCorruptByteAndTruncation) {
    commit({{"a", 3}, {"b", std::nullopt}});
    close();
    const std::string intact = file_bytes(path_of("1-1.rows"));

    for (std::size_t at = 0; at < intact.size(); ++at) {
        std::string flipped = intact;
        flipped[at] = static_cast<char>(flipped[at] ^ 0x10);
        for (const std::string& corrupt : {flipped, intact.substr(0, at)}) {
            write_file(path_of("1-1.rows"), corrupt);
            const auto state = StateStore::open_to_read(folder.path()).value();
            ASSERT_THAT(load_error(state), HasSubstr("file 1-1.rows is corrupt")) << at;
            const auto snapshot = state.snapshot();
            ASSERT_TRUE(!snapshot || !(*snapshot)->read({}, 1'000)) << at;
        }
    }
}

TEST_F(StateInFiles, RefusesAFileUnderAnotherNameOrOfAnotherMember) {
    commit({{"a", 1}});
    commit({{"a", 2}});
    const std::string first = file_bytes(path_of("1-1.rows"));
    write_file(path_of("2-2.rows"), first);
    EXPECT_THAT(load_error(open()), HasSubstr("file 2-2.rows is corrupt"));

    close();
    std::filesystem::remove_all(path_of(""));
    ++owner.incarnation;
    open();
    write_file(path_of("1-1.rows"), first);
    EXPECT_THAT(load_error(open()), HasSubstr("file 1-1.rows is corrupt"));
}

TEST_F(StateInFiles, RollsBackBeforeACorruptFileOnlyIfTheLogHoldsTheRest) {
    commit({{"a", 1}});
    const Model first = model;
    commit({{"marked", 1}});
    commit({{"c", 1}});
    EXPECT_FALSE(store().go_back(1, 3)) << "nothing is corrupt";
    std::string bytes = file_bytes(path_of("2-2.rows"));
    bytes[bytes.find("marked")] = 'b';
    write_file(path_of("2-2.rows"), bytes);

    EXPECT_FALSE(open().go_back(3, 3)) << "the log is truncated";
    EXPECT_FALSE(store().go_back(2, 2)) << "the log ends before the state";
    EXPECT_EQ(names().size(), 3U);
    ASSERT_TRUE(store().go_back(2, 3));

    model = first;
    slot = 1;
    expect_model(store());
    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
}

TEST_F(StateInFiles, RollsBackBeforeAMissingFile) {
    commit({{"a", 1}});
    const Model first = model;
    commit({{"b", 1}});
    commit({{"c", 1}});
    std::filesystem::remove(path_of("2-2.rows"));
    EXPECT_TRUE(store().look().has_lost_file);
    EXPECT_THAT(load_error(open()), HasSubstr("file before 3-3.rows is missing"));

    ASSERT_TRUE(store().go_back(1, 3));

    model = first;
    slot = 1;
    commit({{"d", 1}});
    expect_model(open());
}

TEST_F(StateInFiles, DoesNotRollBackBeforeItsFirstFile) {
    commit({{"marked", 1}});
    ASSERT_GT(flip(path_of("1-1.rows"), "marked"), 0U);

    EXPECT_FALSE(open().go_back(1, 1));
}

TEST_F(StateInFiles, DoesNotRollBackIfAFileAfterTheCorruptionIsAheadOfTheLog) {
    for (const char* key : {"a", "b", "c"}) commit({{key, 1}});
    write_file(path_of("2-2.rows"), "no foot");

    EXPECT_FALSE(open().go_back(1, 2));

    EXPECT_EQ(names().size(), 3U);
    EXPECT_TRUE(store().go_back(1, 3));
}

TEST_F(StateInFiles, AsksForAllRowsWhenAMergeFindsCorruption) {
    replace(many(20, 100'000));
    commit(many(20, 1));
    ASSERT_GT(flip(path_of("1-1.rows"), "k19"), 0U);
    EXPECT_FALSE(store().wants_all_rows());

    tidy();

    EXPECT_EQ(store().damage(), "1-1.rows");
    commit({{"k0", 2}});  // A commit may already be queued.
    ASSERT_TRUE(store().wants_all_rows(1'000));
    EXPECT_FALSE(store().wants_all_rows(1ULL << 60U)) << "no volume has space for these rows";
    const auto rows = rows_for(many(20, 3));
    store().write_anew(rows, {.slot = {slot}});
    EXPECT_FALSE(store().damage());
    EXPECT_THAT(names(), ElementsAre("1-4.rows"));
    expect_model(open());
    EXPECT_EQ(store().replaced(), 1U) << "the log after that slot is still valid";
}

TEST_F(StateInFiles, AsksForNoRowsForCorruptionInAFileThatIsReplaced) {
    commit({{"marked", 1}});
    const auto snapshot = store().snapshot().value();
    replace({{"other", 1}});
    ASSERT_GT(flip(path_of("1-1.rows"), "marked"), 0U);

    EXPECT_FALSE(snapshot->read({}, 1'000));

    EXPECT_FALSE(store().wants_all_rows());
}

TEST_F(StateInFiles, MissesAFileWhileItIsMovedAway) {
    commit({{"a", 1}});

    std::filesystem::rename(path_of("1-1.rows"), folder.path() / "aside");
    EXPECT_TRUE(store().look().has_lost_file);

    std::filesystem::rename(folder.path() / "aside", path_of("1-1.rows"));
    EXPECT_FALSE(store().look().has_lost_file);
}

TEST_F(StateInFiles, GivesABackupAfterItsFolderWasRemoved) {
    commit({{"a", 1}});
    std::filesystem::remove_all(path_of(""));

    commit({{"b", 1}});

    EXPECT_TRUE(store().look().has_lost_file);
    EXPECT_TRUE(read_whole(*store().snapshot().value()) == model);
}

TEST_F(StateInFiles, MergesNothingIntoMemoryAfterItsFolderWasRemoved) {
    commit(many(100, 100'000));
    commit(many(60, 100'000));
    commit(many(60, 100'000));
    ASSERT_TRUE(store().wants_tidying());
    std::filesystem::remove_all(path_of(""));
    const std::uint64_t bytes = store().look().space.file_bytes;

    store().tidy();

    EXPECT_LE(store().look().space.file_bytes, bytes);
    EXPECT_FALSE(store().wants_tidying());
}

TEST_F(StateInFiles, HoldsTheReserveOfItsLastRunAgainstARemoval) {
    commit({{"a", 1}});
    store().reserve(4U << 20U);
    open();
    std::filesystem::remove(path_of("reserve"));

    const auto is_the_reserve = [](const std::filesystem::directory_entry& descriptor) {
        std::error_code closed;
        return std::filesystem::read_symlink(descriptor, closed).filename() == "reserve (deleted)";
    };
    EXPECT_TRUE(
        std::ranges::any_of(std::filesystem::directory_iterator("/proc/self/fd"), is_the_reserve));
}

TEST_F(StateInFiles, LetsItsWriterPauseBetweenLargeRows) {
    constexpr std::size_t keys = 20;
    std::size_t calls = 0;
    const auto count = [&calls] { ++calls; };
    commit(many(keys, 200'000));
    commit(many(keys, 200'000));
    const auto rows = rows_for(many(keys, 200'000));

    store().commit(rows, {.slot = {slot}}, count);
    EXPECT_GE(std::exchange(calls, 0), keys);

    ASSERT_TRUE(store().wants_tidying());
    while (store().wants_tidying()) store().tidy(count);
    EXPECT_GE(calls, keys);
    expect_model(store());
}

}  // namespace
}  // namespace gavel::persistence
