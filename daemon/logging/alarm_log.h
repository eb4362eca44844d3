#pragma once

#include "alarms/catalogue.h"
#include "daemon/logging/log.h"

namespace gavel::daemon {

// Returns the log fields of an alarm, followed by `more`.
inline log::Fields alarm_fields(const Alarm& alarm, const log::Fields& more = {}) {
    log::Fields fields{{"alarm", alarm_message(alarm)},
                       {"code", definition_of(alarm.code).name},
                       {"severity", severity_name(alarm.severity)}};
    fields.insert(fields.end(), more.begin(), more.end());
    return fields;
}

inline void log_alarm_raised(const Alarm& alarm, const log::Fields& more = {}) {
    log::write(log::alarm_raised, alarm_fields(alarm, more));
}

inline void log_alarm_cleared(const Alarm& alarm, const log::Fields& more = {}) {
    log::write(log::alarm_cleared, alarm_fields(alarm, more));
}

}  // namespace gavel::daemon
