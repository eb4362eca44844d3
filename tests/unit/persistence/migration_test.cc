// These tests cover the switch from LMDB to row files through StateStore.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <filesystem>
#include <optional>
#include <stop_token>

#include "persistence/state/state_store.h"
#include "tests/unit/persistence/state_in_files.h"

namespace gavel::persistence {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class MigratingState : public StateInFiles {
protected:
    void SetUp() override {
        replace(many(30, 100'000));
        commit({{"k1", std::nullopt}, {"more", 7}});
        ASSERT_FALSE(store().wants_tidying());
        store().mark(statemachine::files_level);
    }

    std::uintmax_t bytes_of_tables() const {
        return std::filesystem::file_size(path_of("data.mdb"));
    }
};

TEST_F(MigratingState, KeepsRowsMarkAndOriginAndFreesItsTables) {
    commit({{"after the mark", 1}});
    EXPECT_FALSE(store().is_in_files());

    tidy();

    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    EXPECT_LT(bytes_of_tables(), 1U << 20U);
    EXPECT_FALSE(store().look().has_lost_file);
    commit({{"k2", std::nullopt}});
    expect_model(open());
    EXPECT_EQ(store().replaced(), 1U);
    EXPECT_EQ(store().marked(), statemachine::files_level);
}

TEST_F(MigratingState, StaysInItsTablesAtAStop) {
    std::stop_source stop;

    EXPECT_FALSE(store().tidy(stop.get_token(), [&] { stop.request_stop(); }));

    EXPECT_THAT(names(), ElementsAre());
    EXPECT_FALSE(open().is_in_files());
    expect_model(store());
}

// A crash between the copy and the removal of the tables leaves the same files.
TEST_F(MigratingState, LeavesItsTablesToASnapshotAndIgnoresThem) {
    auto snapshot = store().snapshot().value();
    const Model before = model;

    tidy();
    commit({{"k2", std::nullopt}});

    EXPECT_TRUE(read_whole(*snapshot) == before);
    EXPECT_GT(store().bytes_held(), 2'000'000U);
    snapshot.reset();
    expect_model(open());
    EXPECT_GT(bytes_of_tables(), 2'000'000U);
    tidy();
    EXPECT_LT(bytes_of_tables(), 1U << 20U);
}

TEST_F(MigratingState, DoesNotRecreateADeletedFolderForItsEmptyTables) {
    auto snapshot = store().snapshot().value();
    tidy();
    std::filesystem::remove_all(path_of(""));
    snapshot.reset();

    tidy();

    EXPECT_FALSE(std::filesystem::exists(path_of("")));
    EXPECT_TRUE(read_whole(*store().snapshot().value()) == model);
}

TEST_F(MigratingState, KeepsItsTablesWhileNoDescriptorIsLeft) {
    auto snapshot = store().snapshot().value();
    tidy();
    snapshot.reset();
    rlimit usual{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
    const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};

    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
    tidy();
    ::setrlimit(RLIMIT_NOFILE, &usual);

    EXPECT_GT(bytes_of_tables(), 2'000'000U);
    open();
    tidy();
    EXPECT_LT(bytes_of_tables(), 1U << 20U);
}

TEST_F(MigratingState, DoesNotRecreateADeletedFolderForALaterMark) {
    tidy();
    std::filesystem::remove_all(path_of(""));

    store().mark(statemachine::files_level + 1);

    EXPECT_FALSE(std::filesystem::exists(path_of("")));
}

TEST_F(MigratingState, StaysInItsTablesWhenARowIsCorrupt) {
    ASSERT_GT(flip(path_of("data.mdb"), "vvvvvvv"), 0U);

    EXPECT_THAT(store().tidy().value_or(StorageError{}).what, HasSubstr("is corrupt"));

    EXPECT_FALSE(store().is_in_files());
    EXPECT_FALSE(store().wants_tidying());
}

TEST_F(MigratingState, RemovesTheTemporaryFolderThatACrashLeft) {
    tidy();
    std::filesystem::create_directory(path_of("emptied"));

    open();
    tidy();

    EXPECT_FALSE(std::filesystem::exists(path_of("emptied")));
}

// Level 8 has taken effect, but the migration has not had its turn.
class LongKeyBeforeMigration : public StateInFiles {
protected:
    void SetUp() override { replace(many(30, 1'000)); }

    statemachine::Globals globals() const {
        return {.applied = slot, .level = statemachine::long_names_level};
    }
    void commit_a_name_of(std::size_t size) {
        const auto rows = rows_for({{std::string(size, 'k'), 1}});
        store().commit(rows, globals());
    }
};

TEST_F(LongKeyBeforeMigration, MovesTheStateToRowFilesOnlyIfLmdbCannotStoreIt) {
    commit_a_name_of(511);
    EXPECT_FALSE(store().is_in_files());

    commit_a_name_of(512);

    EXPECT_TRUE(store().is_in_files());
    expect_model(open());
    EXPECT_EQ(store().replaced(), 1U);
    EXPECT_EQ(store().marked(), statemachine::long_names_level);
}

TEST_F(LongKeyBeforeMigration, LeavesTheTablesToAnOpenSnapshot) {
    auto snapshot = store().snapshot().value();
    const Model before = model;

    commit_a_name_of(statemachine::key_name_bytes_max);

    EXPECT_TRUE(read_whole(*snapshot) == before);
    snapshot.reset();
    tidy();
    expect_model(open());
}

TEST_F(LongKeyBeforeMigration, GoesDirectlyIntoARowFileWithASnapshot) {
    model.clear();
    const auto rows = rows_for({{std::string(statemachine::key_name_bytes_max, 'k'), 1}});

    store().replace(rows, globals());

    EXPECT_TRUE(store().is_in_files());
    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    commit_a_name_of(1);
    expect_model(open());
    EXPECT_EQ(store().replaced(), 2U);
}

// The parameter is the level that the directory was created with.
class FirstState : public StateInFiles,
                   public testing::WithParamInterface<statemachine::FormatLevel> {
protected:
    void SetUp() override { owner.format_level = GetParam(); }

    void write_first_state(const Changes& changes) {
        const auto rows = rows_for(changes);
        store().replace(rows, {.applied = slot, .level = statemachine::newest_level});
    }
};

TEST_P(FirstState, OfTheNewestLevelGoesDirectlyIntoARowFile) {
    write_first_state({{"first-key", 1}});

    EXPECT_TRUE(store().is_in_files());
    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    expect_model(open());
    EXPECT_EQ(file_bytes(path_of("data.mdb")).find("first-key"), std::string::npos);
    EXPECT_EQ(store().marked(), statemachine::newest_level);
    EXPECT_EQ(store().replaced(), slot);
    EXPECT_FALSE(store().tidy({}, {}));  // This only closes LMDB.
    EXPECT_FALSE(store().wants_tidying());
    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
}

TEST_P(FirstState, NeedsNoRows) {
    write_first_state({});

    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    expect_model(open());
    commit({{"a", 1}});
    expect_model(open());
}

TEST_P(FirstState, CanBeWrittenAgainAfterACrashBeforeItsFileIsRenamed) {
    store().mark(statemachine::newest_level);
    write_file(path_of("1-1.rows.new"), "torn");
    expect_model(open());

    write_first_state({{"a", 1}});

    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    expect_model(open());
}

INSTANTIATE_TEST_SUITE_P(DirectoryLevels, FirstState,
                         testing::Values(statemachine::first_level, statemachine::newest_level));

}  // namespace
}  // namespace gavel::persistence
