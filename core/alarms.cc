#include "core/alarms.h"

#include <utility>

namespace gavel::core {

void add_alarm_of_use(std::vector<Alarm>& alarms, AlarmCode code, std::uint64_t used,
                      std::uint64_t limit, AlarmValues values) {
    const bool full = used >= limit - limit / 20;
    if (!full && used < limit - limit / 5) return;
    if (limit == 0) return;  // Nothing may be there, and nothing is missing.
    values.insert({{"used", used}, {"limit", limit}});
    alarms.push_back({.code = code,
                      .severity = full ? AlarmSeverity::critical : AlarmSeverity::warning,
                      .values = std::move(values)});
}

}  // namespace gavel::core
