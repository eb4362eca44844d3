#include "base/tree_folder.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <string>

namespace gavel {
namespace {

class TreeFolders : public testing::Test {
protected:
    void SetUp() override {
        std::string name = testing::TempDir() + "gavel-tree-XXXXXX";
        ASSERT_NE(::mkdtemp(name.data()), nullptr);
        top_ = name;
    }
    void TearDown() override { std::filesystem::remove_all(top_); }

    std::filesystem::path top_;
};

TEST_F(TreeFolders, RefuseANameThatIsNoPathBelowTheFolder) {
    const std::string outside = top_ / "outside";
    for (const std::string& name : std::initializer_list<std::string>{
             "", ".", "..", "../outside", "a/../../outside", outside, "a//b", "a/", "./a",
             std::string("a\0b", 3), std::string(256, 'x')}) {
        EXPECT_TRUE(write_new_folder(top_ / "out", {{"good", "1"}, {name, "2"}}, "app/")) << name;
        EXPECT_TRUE(std::filesystem::is_empty(top_)) << name;
    }
}

TEST_F(TreeFolders, RefuseANameThatIsAlsoAFolder) {
    EXPECT_TRUE(validate_file_names({{"a", ""}, {"a.b", ""}, {"a/b/c", ""}}, ""));
    EXPECT_FALSE(validate_file_names({{"a", ""}, {"a.b/c", ""}, {"ab/..c", ""}}, ""));
}

TEST_F(TreeFolders, FollowNoLinkAndOverwriteNothing) {
    ASSERT_FALSE(write_new_folder(top_ / "other", {{"a", "1"}}, ""));
    ASSERT_FALSE(write_new_folder(top_ / "out/", {{"a", "1"}}, ""));
    std::filesystem::create_symlink("../other", top_ / "out/folder");
    std::filesystem::create_symlink("../other/b", top_ / "out/file");
    auto folder = TreeFolder::open(top_ / "out");
    ASSERT_TRUE(folder);
    for (const char* name : {"a", "file", "folder/b", "../other/b"})
        EXPECT_TRUE(folder->write(name, "2")) << name;
    folder->remove({"folder/a", "../other/a"});

    EXPECT_TRUE(folder->holds("a", "1"));
    EXPECT_FALSE(folder->holds("folder/a", "1"));
    EXPECT_TRUE(std::filesystem::exists(top_ / "other/a"));
    EXPECT_FALSE(std::filesystem::exists(top_ / "other/b"));
}

TEST_F(TreeFolders, LeaveNothingBehindUnlessTheyArePublished) {
    {
        NewFolder folder(top_ / "out");
        ASSERT_FALSE(folder.write({{"a/b", "1"}}, ""));
        EXPECT_FALSE(std::filesystem::exists(top_ / "out"));
    }
    EXPECT_TRUE(std::filesystem::is_empty(top_));
}

}  // namespace
}  // namespace gavel
