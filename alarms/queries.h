#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "alarms/alarm.h"

// These functions derive what one member's alarms imply.
namespace gavel {

inline bool has_alarm(std::span<const Alarm> alarms, AlarmCode code) {
    return std::ranges::contains(alarms, code, &Alarm::code);
}

inline bool has_alarm_about(std::span<const Alarm> alarms, AlarmCode code, std::uint64_t member) {
    return std::ranges::any_of(
        alarms, [&](const Alarm& alarm) { return alarm.code == code && alarm.member == member; });
}

inline bool reports_unreachable(const Alarm& alarm, std::uint64_t member) {
    return alarm.member == member && (alarm.code == AlarmCode::member_unreachable ||
                                      alarm.code == AlarmCode::member_never_connected);
}

inline bool reports_unreachable(std::span<const Alarm> alarms, std::uint64_t member) {
    return std::ranges::any_of(
        alarms, [member](const Alarm& alarm) { return reports_unreachable(alarm, member); });
}

// The member that has these alarms cannot write to its own disk, so it cannot vote.
inline bool reports_unwritable_disk(std::span<const Alarm> alarms) {
    using enum AlarmCode;
    return has_alarm(alarms, disk_full) || has_alarm(alarms, disk_stalled) ||
           has_alarm(alarms, data_file_removed) || has_alarm(alarms, snapshot_waiting_for_disk);
}

inline bool reports_catching_up(std::span<const Alarm> alarms) {
    return has_alarm(alarms, AlarmCode::snapshot_fetching) ||
           has_alarm(alarms, AlarmCode::snapshot_installing);
}

}  // namespace gavel
