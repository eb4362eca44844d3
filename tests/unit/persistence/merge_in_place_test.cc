// The disk is never full here, so these tests trigger the steps themselves.
// tests/system/storage/test_merge_in_place.py covers full volumes.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "base/prng.h"
#include "persistence/state/merge_in_place.h"
#include "persistence/state/row_file_backend.h"
#include "tests/unit/persistence/state_in_files.h"

namespace gavel::persistence {
namespace {

class MergeInPlace : public StateInFiles {
protected:
    static constexpr std::uint64_t step_bytes = 500'000;

    // The store must stay closed while this exists.
    struct Opened {
        Opened(const std::filesystem::path& place, const Identity& owner)
            : folder(place),
              seal(owner_of(owner) + packed(owner.incarnation), "rows"),
              chain(place, folder, seal) {}

        bool step(std::uint64_t bytes = step_bytes) {
            chain.sweep();
            const bool has_stepped = merge_step_in_place(folder, seal, chain, bytes, [] {});
            chain.sweep();
            return has_stepped;
        }

        RowFolder folder;
        Seal seal;
        RowChain chain;
    };

    std::unique_ptr<Opened> open_chain() {
        close();
        return std::make_unique<Opened>(path_of(""), owner);
    }
    // Commits 4 MB of live rows and 2 MB of obsolete ones, in two files.
    void commit_two() {
        commit(many(40, 100'000));
        commit(many(20, 100'000));
    }
    void begin_merge() {
        commit_two();
        ASSERT_TRUE(open_chain()->step());
        ASSERT_THAT(names(),
                    testing::ElementsAre("1-1.rows", "1-2.rows.note", "1-2.rows.part", "2-2.rows"));
    }
    std::uint64_t bytes_taken() const {
        std::uint64_t bytes = 0;
        for (const auto& name : names()) {
            struct stat info {};
            ::stat(path_of(name).c_str(), &info);
            bytes += static_cast<std::uint64_t>(info.st_blocks) * S_BLKSIZE;
        }
        return bytes;
    }
};

TEST_F(MergeInPlace, FreesItsInputAndEndsInOneFile) {
    commit_two();
    const std::uint64_t before = bytes_taken();
    const auto opened = open_chain();
    int steps = 0;

    for (; opened->chain.files().size() > 1; ++steps) {
        ASSERT_TRUE(opened->step());
        ASSERT_LE(bytes_taken(), before);
        ASSERT_NEAR(static_cast<double>(opened->chain.bytes()), static_cast<double>(bytes_taken()),
                    30'000);
    }

    EXPECT_GT(steps, 8);
    EXPECT_THAT(names(), testing::ElementsAre("1-2.rows"));
    EXPECT_LT(bytes_taken(), 4'100'000U);
    expect_model(open());
}

TEST_F(MergeInPlace, MatchesTheModelAfterEachStepAndCommit) {
    Prng prng(11);
    int parts = 0;
    for (int round = 0; round < 300; ++round) {
        Changes changes;
        for (auto count = prng.below(prng.chance(20) ? 300 : 8); count > 0; --count) {
            const std::size_t size = prng.below(prng.chance(2) ? 200'000 : 2'000);
            changes[std::to_string(prng.below(300))] =
                prng.chance(30) ? std::nullopt : std::optional(size);
        }
        if (prng.chance(2)) {
            replace(changes);
        } else {
            commit(changes);
        }
        if (prng.chance(10)) tidy();
        auto opened = open_chain();
        for (auto steps = prng.below(3); steps > 0; --steps) opened->step(prng.below(100'000));
        parts += opened->chain.files_in_place() != 0 ? 1 : 0;
        opened.reset();
        expect_model(open());
        ASSERT_TRUE(read_whole(*store().snapshot().value(), 1 + prng.below(50'000)) == model);
    }
    EXPECT_GT(parts, 100);
}

TEST_F(MergeInPlace, KeepsARowDeletedAfterItsDeletionIsFreed) {
    commit({{"a", 1}, {"b", 1}, {"c", 1}});
    commit({{"a", std::nullopt}});

    ASSERT_TRUE(open_chain()->step(0));

    EXPECT_EQ(std::filesystem::file_size(path_of("1-2.rows.part")), 0U);
    expect_model(open());
}

TEST_F(MergeInPlace, ResumesAfterACrashDuringAStep) {
    begin_merge();
    write_file(path_of("1-2.rows.part"),
               file_bytes(path_of("1-2.rows.part")) + std::string(5'000'000, 'x'));
    expect_model(StateStore::open_to_read(folder.path()).value());

    tidy();

    EXPECT_THAT(names(), testing::ElementsAre("1-2.rows"));
    expect_model(open());
}

TEST_F(MergeInPlace, RemovesOrphanedPartAndProgressFiles) {
    begin_merge();
    const std::string progress = file_bytes(path_of("1-2.rows.note"));
    tidy();
    commit({{"a", 1}});
    write_file(path_of("1-2.rows.note"), progress);
    write_file(path_of("1-3.rows.part"), "torn");

    expect_model(open());
    tidy();

    EXPECT_THAT(names(), testing::ElementsAre("1-2.rows", "3-3.rows"));
}

TEST_F(MergeInPlace, FreesNothingThatASnapshotReads) {
    commit(many(200, 100'000));
    commit(many(20, 100'000));
    close();
    StateEnvironment environment(folder.path() / "state");
    ASSERT_FALSE(environment.open(owner, small_map, 0));
    RowFileBackend files(environment);
    const Model before = model;
    auto sources_snapshot = files.snapshot().value();
    ASSERT_TRUE(files.compactor().step_in_place([] {}));
    auto part_snapshot = files.snapshot().value();
    EXPECT_FALSE(files.compactor().has_work());
    while (files.chain().files_in_place() != 0) ASSERT_TRUE(files.compactor().step_in_place([] {}));

    files.replace_within(std::chrono::seconds(0), rows_for({{"other", 1}}), {.applied = slot});

    EXPECT_TRUE(read_whole(*std::exchange(sources_snapshot, nullptr)) == before);
    files.compact([] {});
    EXPECT_TRUE(read_whole(*std::exchange(part_snapshot, nullptr)) == before);
    files.compact([] {});
    EXPECT_THAT(names(), testing::ElementsAre("1-3.rows"));
    EXPECT_LT(files.file_bytes(), 10'000U);
}

TEST_F(MergeInPlace, LeavesNewerFilesToOtherMergesWhileASnapshotHoldsItUp) {
    begin_merge();
    const auto snapshot = store().snapshot().value();

    for (int round = 0; round < 60; ++round) {
        commit({{"small", 10}});
        tidy();
    }

    EXPECT_EQ(names().count("1-2.rows.note"), 1U);
    EXPECT_LE(names().size(), 4 + MergePlan::files_max);
    expect_model(store());
}

TEST_F(MergeInPlace, PausesWhileAFileHasAHardLink) {
    commit(many(300, 100'000));
    commit(many(20, 100'000));
    close();
    StateEnvironment environment(folder.path() / "state");
    ASSERT_FALSE(environment.open(owner, small_map, 0));
    RowFileBackend files(environment);
    const std::string whole = file_bytes(path_of("1-1.rows"));
    const std::uint64_t before = bytes_taken();
    const auto link = folder.path() / "link";
    const auto make_link = [&] {
        if (!std::filesystem::exists(link))
            std::filesystem::create_hard_link(path_of("1-1.rows"), link);
    };
    make_link();
    EXPECT_FALSE(files.compactor().step_in_place([] {}));
    std::filesystem::remove(link);
    ASSERT_TRUE(files.compactor().step_in_place(make_link));

    EXPECT_FALSE(files.compactor().step_in_place([] {}));

    EXPECT_TRUE(file_bytes(link) == whole);
    std::filesystem::remove(link);
    std::uint64_t at_first = 0;
    EXPECT_TRUE(files.compactor().step_in_place(
        [&] { at_first = at_first == 0 ? bytes_taken() : at_first; }));
    EXPECT_LE(at_first, before);
}

TEST_F(MergeInPlace, IsRefusedWithoutOneOfItsFiles) {
    begin_merge();
    for (const std::string& name : names()) {
        const std::string intact = file_bytes(path_of(name));
        std::filesystem::remove(path_of(name));
        EXPECT_NE(load_error(open()), "") << name;
        EXPECT_FALSE(store().go_back(1, 2)) << name;

        write_file(path_of(name), intact.substr(0, intact.size() - 1));
        EXPECT_THAT(load_error(open()), testing::HasSubstr(name + " is corrupt"));
        EXPECT_FALSE(store().go_back(1, 2)) << name;
        write_file(path_of(name), intact);
    }
    expect_model(open());
}

TEST_F(MergeInPlace, RollsBackToItsSourcesAndNoFurther) {
    begin_merge();
    const Model before = model;
    commit({{"marked", 1}});
    ASSERT_GT(flip(path_of("3-3.rows"), "marked"), 0U);

    ASSERT_TRUE(open().go_back(1, 3));

    model = before;
    slot = 2;
    expect_model(store());
    ASSERT_GT(flip(path_of("2-2.rows"), "k9"), 0U);
    EXPECT_FALSE(open().go_back(1, 3));
}

}  // namespace
}  // namespace gavel::persistence
