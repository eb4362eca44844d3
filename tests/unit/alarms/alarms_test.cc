#include "tests/support/alarms.h"

namespace gavel {
namespace {

// Returns an alarm with a value for each placeholder of the message.
Alarm sample_of(const AlarmDefinition& definition) {
    Alarm alarm = make_alarm_about(definition.scope == AlarmScope::peer ? 3 : 0, definition.code);
    const auto is_used = [&](const std::string& name) {
        return definition.message.contains('{' + name + '}');
    };
    for (const char* name :
         {"name", "prefix", "resource", "file", "subject", "time", "reason", "option", "sources",
          "destination", "text", "source", "address", "issuer"}) {
        if (is_used(name)) alarm.values[name] = std::string("<") + name + '>';
    }
    for (const char* name : {"slot", "used", "limit", "level", "count", "seconds"}) {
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

}  // namespace
}  // namespace gavel
