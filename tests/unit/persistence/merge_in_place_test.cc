// Version 0.3.0 can leave an in-place merge unfinished. These tests write the files of one.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <optional>
#include <string>

#include "persistence/state/compactor.h"
#include "tests/unit/persistence/state_in_files.h"

namespace gavel::persistence {
namespace {

class MergeInPlace : public StateInFiles {
protected:
    // The merge has passed the key "k2". The second file overwrites and deletes rows on both sides.
    void SetUp() override {
        commit(many(40, 100'000));
        Changes changes = many(22, 90'000);
        changes["k1"] = changes["k7"] = std::nullopt;
        commit(changes);
        close();

        RowFolder rows(path_of(""));
        const RowFiles sources{RowFile::open(rows, seal, {1, 1}),
                               RowFile::open(rows, seal, {2, 2})};
        const std::string last_name = StoredRow::name_of({statemachine::Table::keys, "k2"});
        std::string progress = write_part(rows, sources, last_name);
        append_text(progress, last_name);
        for (const auto& source : sources) {
            const std::uint64_t offset = punch_hole(*source, last_name);
            progress +=
                packed(source->commits().first) + packed(source->commits().last) + packed(offset);
        }
        std::string stored(Seal::bytes + progress.size(), '\0');
        seal.write(stored.data(), "1-2.rows.note", progress);
        write_file(path_of("1-2.rows.note"), stored);
    }

    // A part is a row file without its index. Returns its length and that index.
    std::string write_part(RowFolder& rows, const RowFiles& sources, const std::string& last_name) {
        RowFileWriter writer(rows, seal, {1, 2});
        for (MergedRows merged(sources, MergedRows::Deletions::skipped);
             merged.row().name <= last_name; merged.next())
            writer.add(merged.row());
        const RowFile::Block last = writer.finish(sources.back()->metadata())->blocks().back();
        const std::uint64_t end = last.at + last.bytes;
        const std::string file = file_bytes(path_of("1-2.rows"));
        std::filesystem::remove(path_of("1-2.rows"));
        write_file(path_of("1-2.rows.part"), file.substr(0, end));
        std::string fields = packed(end);
        append_text(fields, file.substr(end, file.size() - end - number_bytes - Seal::bytes));
        return fields;
    }

    // Overwrites the blocks that the merge has passed, and returns where the others begin.
    std::uint64_t punch_hole(const RowFile& source, const std::string& last_name) {
        std::uint64_t offset = 0;
        for (const RowFile::Block& block : source.blocks()) {
            if (block.first_name <= last_name) offset = block.at;
        }
        write_file(path_of(source.name()),
                   file_bytes(path_of(source.name())).replace(0, offset, offset, '\0'));
        return offset;
    }
    // Makes a merge of all files due, and runs it.
    void merge_all() {
        commit(many(40, 10));
        tidy();
    }

    const Seal seal{owner_of(owner) + packed(owner.incarnation), "rows"};
};

TEST_F(MergeInPlace, IsReadWithoutTheBytesOfAnUnfinishedStep) {
    write_file(path_of("1-2.rows.part"), file_bytes(path_of("1-2.rows.part")) + "torn");

    expect_model(StateStore::open_to_read(folder.path()).value());
    EXPECT_TRUE(read_whole(*store().snapshot().value()) == model);
    EXPECT_FALSE(store().look().has_lost_file);
}

TEST_F(MergeInPlace, EndsWithTheNextMergeOfAllFiles) {
    merge_all();

    EXPECT_THAT(names(), testing::ElementsAre("1-3.rows"));
    EXPECT_EQ(store().look().space.file_bytes, bytes_of_files());
    expect_model(open());
}

TEST_F(MergeInPlace, RemovesOrphanedPartAndProgressFiles) {
    const std::string progress = file_bytes(path_of("1-2.rows.note"));
    merge_all();
    write_file(path_of("1-2.rows.note"), progress);
    write_file(path_of("1-2.rows.part"), "torn");

    expect_model(open());
    tidy();

    EXPECT_THAT(names(), testing::ElementsAre("1-3.rows"));
}

TEST_F(MergeInPlace, IsLeftAloneByMergesOfNewerFiles) {
    for (int round = 0; round < 60; ++round) {
        commit({{"small", 10}});
        tidy();
    }

    EXPECT_EQ(names().count("1-2.rows.note"), 1U);
    EXPECT_LE(names().size(), 4 + MergePlan::files_max);
    expect_model(store());
}

TEST_F(MergeInPlace, IsRefusedWithoutOneOfItsFiles) {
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
