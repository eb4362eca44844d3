#include "daemon/node/diary.h"

#include <gmock/gmock.h>

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

Diary::Write into(std::vector<std::string>& lines) {
    return [&lines](log::Level, std::string_view message, log::Fields fields) {
        lines.push_back(std::string(message) + ": " + fields.begin()->value);
    };
}

const Diary::Time start = Diary::Time() + 1h;

TEST(Diary, TellsOfAnAlarmThatTremblesOrCountsOnce) {
    std::vector<std::string> lines;
    Diary diary(into(lines));

    diary.note({.alarms = {"full", "the audit has lost 1 lines"}}, start);
    diary.note({}, start + 1s);
    diary.note({.alarms = {"full", "the audit has lost 2 lines"}}, start + 2s);
    diary.note({.alarms = {"the audit has lost 3 lines"}}, start + 7s);

    EXPECT_THAT(lines,
                ElementsAre("an alarm begins: full", "an alarm begins: the audit has lost 1 lines",
                            "an alarm is over: full"));
}

TEST(Diary, TakesAQuotaThatGoesOnFillingForOneAlarm) {
    std::vector<std::string> lines;
    Diary diary(into(lines));

    diary.note({.alarms = {"the quota is filling up: 83 of 100"}}, start);
    diary.note({.alarms = {"the quota is nearly used up: 99 of 100"}}, start + 6s);

    EXPECT_THAT(lines, ElementsAre("an alarm begins: the quota is filling up: 83 of 100"));
}

TEST(Diary, DoesNotBlameTheOthersForAPauseOfItsOwn) {
    std::vector<std::string> lines;
    Diary diary(into(lines));

    diary.note({.lacks_majority = true}, start);
    diary.note({.leader_id = 2}, start + 1s);

    EXPECT_THAT(lines, testing::IsEmpty());
}

TEST(Diary, CountsAFloodOfLapsedLocks) {
    std::vector<std::string> lines;
    Diary diary(into(lines));

    for (int i = 0; i < 1'000; ++i) diary.note_lapse({.lock = "a"}, start);
    diary.note({}, start + 1s);

    EXPECT_EQ(lines.size(), 21U);
    EXPECT_EQ(lines.back(), "more locks were lost so: 980");
}

}  // namespace
}  // namespace gavel::daemon
