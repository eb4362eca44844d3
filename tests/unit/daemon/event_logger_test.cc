#include "daemon/node/event_logger.h"

#include <gmock/gmock.h>

#include "tests/support/alarms.h"

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

EventLogger::Write into(std::vector<std::string>& lines) {
    return [&lines](const log::Event& event, const log::Fields& fields) {
        const auto code = std::ranges::find(fields, "code", &log::Field::name);
        lines.push_back(std::string(event.name) + ": " +
                        (code != fields.end() ? *code : fields.front()).value);
    };
}

const EventLogger::Time start = EventLogger::Time() + 1h;

TEST(EventLogger, LogsAnAlarmThatFlapsOrCountsOnce) {
    std::vector<std::string> lines;
    EventLogger logger(into(lines));

    const Alarm full = make_alarm(AlarmCode::disk_full);
    const auto lost = [](std::uint64_t count) {
        return make_alarm(AlarmCode::audit_records_lost, {{"count", count}});
    };

    logger.log_status({.alarms = {full, lost(1)}}, start);
    logger.log_status({}, start + 1s);
    logger.log_status({.alarms = {full, lost(2)}}, start + 2s);
    logger.log_status({.alarms = {lost(3)}}, start + 7s);

    EXPECT_THAT(lines, ElementsAre("alarm-raised: disk-full", "alarm-raised: audit-records-lost",
                                   "alarm-cleared: disk-full"));
}

TEST(EventLogger, TakesAQuotaThatGoesOnFillingForOneAlarm) {
    std::vector<std::string> lines;
    EventLogger logger(into(lines));

    logger.log_status(
        {.alarms = {usage_alarm(AlarmCode::quota_usage, AlarmSeverity::warning, 83, 100)}}, start);
    logger.log_status(
        {.alarms = {usage_alarm(AlarmCode::quota_usage, AlarmSeverity::critical, 99, 100)}},
        start + 6s);

    EXPECT_THAT(lines, ElementsAre("alarm-raised: quota-usage"));
}

TEST(EventLogger, DoesNotBlameTheOthersForAPauseOfItsOwn) {
    std::vector<std::string> lines;
    EventLogger logger(into(lines));

    logger.log_status({.lacks_majority = true}, start);
    logger.log_status({.leader_id = 2}, start + 1s);

    EXPECT_THAT(lines, testing::IsEmpty());
}

TEST(EventLogger, CountsAFloodOfExpiredLocks) {
    std::vector<std::string> lines;
    EventLogger logger(into(lines));

    for (int i = 0; i < 1'000; ++i) logger.log_expiry({.lock = "a"}, start);
    logger.log_status({}, start + 1s);

    EXPECT_EQ(lines.size(), 21U);
    EXPECT_EQ(lines.back(), "locks-expired: 980");
}

}  // namespace
}  // namespace gavel::daemon
