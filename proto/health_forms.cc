#include "proto/health_forms.h"

#include <variant>

#include "alarms/catalogue.h"
#include "base/exhaustive.h"

namespace gavel::proto {
namespace {

AlarmForm form_of_alarm(const Alarm& alarm) {
    static_assert(fields_of<Alarm> == 4);
    AlarmForm form{.code = std::string(definition_of(alarm.code).name),
                   .severity = alarm.severity,
                   .member = alarm.member};
    for (const auto& [name, content] : alarm.values) {
        if (const auto* number = std::get_if<std::uint64_t>(&content)) {
            form.values.push_back({.name = name, .number = *number});
        } else {
            form.values.push_back({.name = name, .text = std::get<std::string>(content)});
        }
    }
    return form;
}

}  // namespace

ReportForm form_of(const MemberReport& report) {
    return {.report = report, .health = MemberHealth{report.volume, report.needs_snapshot}};
}

MemberReport with_health(MemberReport report, MemberHealth health) {
    report.volume = health.volume;
    report.needs_snapshot = health.needs_snapshot;
    return report;
}

ConditionForm form_of(const Condition& condition) {
    ConditionForm form{.condition = condition};
    for (const Alarm& alarm : condition.alarms) form.alarms.push_back(form_of_alarm(alarm));
    return form;
}

Alarm alarm_in(const AlarmForm& form) {
    const auto code = alarm_code_named(form.code);
    Alarm alarm{.code = code.value_or(AlarmCode::unknown),
                .severity = form.severity,
                .member = form.member};
    for (const AlarmValueForm& value : form.values) {
        alarm.values.emplace(
            value.name,
            value.text ? AlarmValue(*value.text) : AlarmValue(value.number.value_or(0)));
    }
    if (!code) alarm.values = {{"text", form.code}};  // A later version has added this alarm.
    return alarm;
}

}  // namespace gavel::proto
