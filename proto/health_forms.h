#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "alarms/alarm.h"
#include "proto/peer_message.h"

// Two messages about health have another shape on the wire than in the program. Only the codec uses
// these forms.
namespace gavel::proto {

struct MemberHealth {
    VolumeState volume{};
    bool needs_snapshot{};
};

struct ReportForm {
    MemberReport report{};
    std::optional<MemberHealth> health{};  // This is always present, even if it is empty.
};

struct AlarmValueForm {
    std::string name{};
    std::optional<std::uint64_t> number{};
    std::optional<std::string> text{};
};

struct AlarmForm {
    std::string code{};  // This is the public name, so that a new code needs no new level.
    AlarmSeverity severity{};
    std::uint16_t member{};
    std::vector<AlarmValueForm> values{};
};

struct ConditionForm {
    Condition condition{};
    std::vector<AlarmForm> alarms{};
};

ReportForm form_of(const MemberReport& report);
MemberReport with_health(MemberReport report, MemberHealth health);

ConditionForm form_of(const Condition& condition);
Alarm alarm_in(const AlarmForm& form);

}  // namespace gavel::proto
