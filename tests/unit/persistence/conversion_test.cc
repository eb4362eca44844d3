// These tests cover a state that an earlier version has left in LMDB tables.
// tests/system/storage/test_conversion.py interrupts the conversion of real directories.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "persistence/state/state_store.h"
#include "statemachine/rows/rows.h"
#include "tests/unit/persistence/state_in_files.h"
#include "tests/unit/persistence/state_in_tables.h"

namespace gavel::persistence {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class StateInTables : public StateInFiles {
protected:
    void SetUp() override { write_tables(statemachine::access_level); }

    // The rows fill several pages, some are split into pieces, and one is in an optional table.
    void write_tables(statemachine::FormatLevel level) {
        Changes changes = many(5'000, 300);
        changes["long"] = 100'000;
        auto rows = rows_for(changes);
        rows.push_back({statemachine::policy_row("p"), std::make_shared<const statemachine::Policy>(
                                                           statemachine::Policy{.name = "p"})});
        model[rows.back().key] = proto::encode(rows.back().value);
        write_state_in_tables(folder.path(), owner, rows, {{.slot = {slot}, .level = level}, slot});
    }
    std::string tables() const { return file_bytes(path_of("data.mdb")); }
    void expect_refusal(const std::string& reason) {
        const std::string before = tables();
        EXPECT_THAT(load_error(open()), HasSubstr(reason));
        EXPECT_THAT(store().convert().error().what, HasSubstr(reason));
        EXPECT_THAT(names(), ElementsAre());
        EXPECT_TRUE(tables() == before);
    }
};

TEST_F(StateInTables, IsLoadedWithoutAChange) {
    const std::string before = tables();

    const auto survivor = StateStore::open_to_read(folder.path()).value();
    expect_model(survivor);
    expect_model(open());

    EXPECT_EQ(survivor.replaced(), slot);
    EXPECT_THAT(names(), ElementsAre());
    EXPECT_TRUE(tables() == before);
}

TEST_F(StateInTables, KeepsItsRowsLevelAndOriginInARowFile) {
    EXPECT_TRUE(store().convert().value());

    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    EXPECT_LT(tables().size(), 1U << 20U);
    EXPECT_GT(store().bytes_used(), 1U << 20U);
    EXPECT_EQ(open().marked(), statemachine::oldest_served_level);
    EXPECT_EQ(store().snapshot().value()->globals().level, statemachine::access_level);
    EXPECT_FALSE(store().convert().value());
    commit({{"k2", std::nullopt}});
    expect_model(open());
    EXPECT_EQ(store().replaced(), 1U);
}

TEST_F(StateInTables, IsConvertedWhateverItsLevelAndKeepsAHigherMark) {
    write_tables(statemachine::long_names_level);
    store().mark(statemachine::newest_level);

    EXPECT_TRUE(open().convert().value());

    expect_model(open());
    EXPECT_EQ(store().marked(), statemachine::newest_level);
}

TEST_F(StateInTables, IsConvertedAgainAfterACrashDuringTheCopy) {
    write_file(path_of("1-1.rows.new"), "torn");

    EXPECT_TRUE(store().convert().value());

    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    expect_model(open());
}

// Version 0.3.0 kept the tables for open snapshots, while it wrote further row files.
TEST_F(StateInTables, IsIgnoredAndDiscardedNextToRowFiles) {
    const std::string outdated = tables();
    ASSERT_TRUE(store().convert().value());
    commit({{"k2", std::nullopt}});
    write_file(path_of("data.mdb"), outdated);
    std::filesystem::create_directory(path_of("emptied"));
    write_file(path_of("emptied/data.mdb"), "torn");

    expect_model(open());
    EXPECT_FALSE(store().convert().value());

    expect_model(open());
    EXPECT_LT(tables().size(), 1U << 20U);
    EXPECT_FALSE(std::filesystem::exists(path_of("emptied")));
}

TEST_F(StateInTables, IsRefusedWithACorruptRow) {
    ASSERT_GT(flip(path_of("data.mdb"), std::string(4'000, 'v')), 0U);

    expect_refusal("row 5001 of the state table 'keys' is corrupt");
}

TEST_F(StateInTables, IsNotTakenForEmptyIfTheKeyOfItsGlobalsIsCorrupt) {
    ASSERT_GT(flip(path_of("data.mdb"), "globals"), 0U);

    expect_refusal("metadata is corrupt");
}

TEST_F(StateInTables, DoesNotForgetThatItWasReplacedIfThatKeyIsCorrupt) {
    ASSERT_GT(flip(path_of("data.mdb"), "replaced"), 0U);

    expect_refusal("metadata is corrupt");
}

// A branch page holds the first key of each page below it, and no checksum covers it.
TEST_F(StateInTables, IsRefusedIfASearchGoesAstray) {
    constexpr std::size_t page = 4'096;
    constexpr std::size_t flags = 10;  // This is an offset in the page's header.
    std::string bytes = tables();
    for (std::size_t at = 2 * page; at < bytes.size(); at += page) {
        const std::size_t key = bytes.substr(at, page).rfind("k1");
        if (bytes[at + flags] == 1 && key != std::string::npos) bytes[at + key] = 'z';
    }
    write_file(path_of("data.mdb"), bytes);

    expect_refusal("failed to find a row");
}

TEST_F(StateInFiles, IsMarkedAgainstOldProgramsBeforeItsFirstFile) {
    commit({{"a", 1}});

    EXPECT_THAT(names(), ElementsAre("1-1.rows"));
    EXPECT_EQ(open().marked(), statemachine::oldest_served_level);
}

TEST_F(StateInFiles, DoesNotRecreateADeletedFolderForAMark) {
    commit({{"a", 1}});
    std::filesystem::remove_all(path_of(""));

    store().mark(statemachine::newest_level);

    EXPECT_FALSE(std::filesystem::exists(path_of("")));
}

}  // namespace
}  // namespace gavel::persistence
