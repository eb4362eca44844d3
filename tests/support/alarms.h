#pragma once

#include <gmock/gmock.h>

#include <ostream>

#include "alarms/catalogue.h"

namespace gavel {

inline void PrintTo(const Alarm& alarm, std::ostream* out) {  // NOLINT: GoogleTest's name.
    *out << definition_of(alarm.code).name << " (" << severity_name(alarm.severity)
         << "): " << alarm_message(alarm);
}

inline ::testing::Matcher<Alarm> has_alarm_code(AlarmCode code) {
    return ::testing::Field("code", &Alarm::code, code);
}

inline Alarm alarm_with_text(std::string text) {
    return make_alarm(AlarmCode::unknown, {{"text", std::move(text)}});
}

inline Alarm usage_alarm(AlarmCode code, AlarmSeverity severity, std::uint64_t used,
                         std::uint64_t limit, AlarmValues values = {}) {
    values.insert({{"used", used}, {"limit", limit}});
    return {.code = code, .severity = severity, .values = std::move(values)};
}

}  // namespace gavel
