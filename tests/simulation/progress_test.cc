#include "tests/simulation/progress.h"

#include <gmock/gmock.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "tests/simulation/last_words.h"

namespace gavel::simulation {
namespace {

using ::testing::HasSubstr;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

class CampaignProgress : public ::testing::Test {
protected:
    CampaignProgress() {
        std::string pattern = std::filesystem::temp_directory_path() / "gavel-progress-XXXXXX";
        if (::mkdtemp(pattern.data()) == nullptr) throw std::runtime_error("no folder");
        folder_ = pattern;
    }
    ~CampaignProgress() override { std::filesystem::remove_all(folder_); }
    std::string file() const { return folder_ / "progress"; }

private:
    std::filesystem::path folder_;
};

Progress half_done() {
    Progress progress{.first = 10, .count = 8, .done = 4, .simulated = 77};
    progress.reached.count("disk slow", 3);
    progress.failures[12] = "one value is chosen in a slot";
    return progress;
}

TEST_F(CampaignProgress, ResumesFromItsFile) {
    ASSERT_TRUE(save(half_done(), file()));

    Progress later{.first = 10, .count = 8};
    EXPECT_EQ(resume(later, file()), std::nullopt);

    EXPECT_EQ(text_of(later), text_of(half_done()));
    EXPECT_EQ(later.done, 4U);
}

TEST_F(CampaignProgress, BeginsWithoutAFile) {
    Progress fresh{.first = 10, .count = 8};

    EXPECT_EQ(resume(fresh, file()), std::nullopt);

    EXPECT_EQ(fresh.done, 0U);
}

// The test appends what the signal handler would append.
TEST_F(CampaignProgress, SkipsTheSeedThatKilledTheProcess) {
    ASSERT_TRUE(save(half_done(), file()));
    std::ofstream(file(), std::ios::app) << failure_report(14, "ended by SIGABRT");

    Progress later{.first = 10, .count = 8};
    EXPECT_EQ(resume(later, file()), std::nullopt);

    EXPECT_EQ(later.done, 5U);
    EXPECT_THAT(later.failures, UnorderedElementsAre(Pair(12, "one value is chosen in a slot"),
                                                     Pair(14, "ended by SIGABRT")));
}

TEST_F(CampaignProgress, RejectsTheFileOfOtherSeeds) {
    ASSERT_TRUE(save(half_done(), file()));

    Progress other{.first = 11, .count = 8};
    EXPECT_THAT(resume(other, file()).value_or(""), HasSubstr("is of another campaign: 8 seeds"));
}

TEST_F(CampaignProgress, RejectsACorruptFile) {
    ASSERT_TRUE(save(half_done(), file()));
    std::ofstream(file(), std::ios::app) << "seed 14 fai";

    Progress later{.first = 10, .count = 8};
    EXPECT_THAT(resume(later, file()).value_or(""), HasSubstr("is damaged: seed 14 fai"));
}

}  // namespace
}  // namespace gavel::simulation
