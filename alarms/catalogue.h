#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "alarms/alarm.h"

namespace gavel {

// An alarm is about the whole cluster, the member that raises it, or another member.
enum class AlarmScope : std::uint8_t { cluster, self, peer };

struct AlarmDefinition {
    AlarmCode code;
    std::string_view name;  // The name is part of the API, so it never changes.
    AlarmScope scope;
    AlarmSeverity severity;    // Usage alarms turn critical close to their limit.
    std::string_view message;  // This is a template for alarm_message().
    std::string_view advice;
};

std::span<const AlarmDefinition> alarm_catalogue();
const AlarmDefinition& definition_of(AlarmCode code);
std::optional<AlarmCode> alarm_code_named(std::string_view name);

std::string_view severity_name(AlarmSeverity severity);
std::optional<AlarmSeverity> severity_named(std::string_view name);

// Returns the alarm's message for people. {name} in its template stands for the alarm's value of
// that name, and {member} for its member.
std::string alarm_message(const Alarm& alarm);

}  // namespace gavel
