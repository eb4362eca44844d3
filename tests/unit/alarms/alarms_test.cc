#include "tests/support/alarms.h"

#include <map>

#include "alarms/legacy/released_texts.h"

namespace gavel {
namespace {

// Returns an alarm with a value for each placeholder of the message.
Alarm sample_of(const AlarmDefinition& definition) {
    Alarm alarm = make_alarm_about(definition.scope == AlarmScope::peer ? 3 : 0, definition.code);
    const auto is_used = [&](const std::string& name) {
        return definition.message.find('{' + name + '}') != std::string_view::npos;
    };
    for (const char* name : {"name", "prefix", "resource", "file", "subject", "time", "reason",
                             "option", "sources", "destination", "text", "source"}) {
        if (is_used(name)) alarm.values[name] = std::string("<") + name + '>';
    }
    for (const char* name : {"slot", "used", "limit", "level", "count"}) {
        if (is_used(name)) alarm.values[name] = 42U;
    }
    if (definition.name.starts_with("snapshot") && is_used("source")) alarm.values["source"] = 2U;
    return alarm;
}

TEST(AlarmCatalogue, GivesEachCodeItsOwnNameAndACompleteMessage) {
    for (const AlarmDefinition& definition : alarm_catalogue()) {
        EXPECT_EQ(alarm_code_named(definition.name), definition.code);
        EXPECT_EQ(alarm_message(sample_of(definition)).find_first_of("{}?"), std::string::npos)
            << definition.name;
    }
}

TEST(ReleasedAlarmTexts, AreParsedBackIntoTheSameAlarm) {
    for (const AlarmDefinition& definition : alarm_catalogue()) {
        const Alarm alarm = sample_of(definition);

        EXPECT_EQ(legacy::parse_released_text(legacy::released_text(alarm)), alarm);
    }
}

TEST(ReleasedAlarmTexts, KeepTheSeverityOfAQuotaWhosePrefixImitatesThem) {
    for (const auto severity : {AlarmSeverity::warning, AlarmSeverity::critical}) {
        const Alarm alarm =
            usage_alarm(AlarmCode::quota_usage, severity, 96, 100,
                        {{"prefix", "a' in keys is filling up: 1 of 2"}, {"resource", "bytes"}});

        EXPECT_EQ(legacy::parse_released_text(legacy::released_text(alarm)), alarm);
    }
}

// The CLI and the members of 0.2.0 act on these beginnings.
TEST(ReleasedAlarmTexts, KeepTheWordsThatReleasedProgramsMatch) {
    using enum AlarmCode;
    const std::map<AlarmCode, std::string> beginnings{
        {member_unreachable, "member 3 (<name>) was not heard from"},
        {member_never_connected, "member 3 (<name>) was never heard from"},
        {member_disk_unwritable, "member 3 cannot write"},
        {state_diverged, "the state differs from that of member 3 "},
        {disk_full, "the volume of the data directory is full"},
        {disk_stalled, "the disk has not finished a write"},
        {data_file_removed, "a file of the data directory was removed"},
        {state_file_corrupt, "the state's file"},
        {log_entry_corrupt, "the log's entry of slot"},
        {snapshot_fetching, "fetching a snapshot"},
        {snapshot_waiting_for_disk, "a fetched snapshot waits"},
        {upgrade_incomplete, "the rise to format level"},
        {anonymous_unrestricted, "anonymous may still"}};

    for (const auto& [code, beginning] : beginnings)
        EXPECT_THAT(legacy::released_text(sample_of(definition_of(code))),
                    testing::StartsWith(beginning));
}

TEST(ReleasedAlarmTexts, OfAnUnknownWordingAreKeptAsText) {
    for (const char* text :
         {"", "member x cannot write to its disk", "member 70000 cannot write to its disk"})
        EXPECT_EQ(legacy::parse_released_text(text), alarm_with_text(text));
}

}  // namespace
}  // namespace gavel
