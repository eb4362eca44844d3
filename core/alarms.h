#pragma once

#include <cstdint>
#include <vector>

#include "alarms/alarm.h"

namespace gavel::core {

// Adds a warning from 80 % of `limit`, and a critical alarm from 95 %.
void add_alarm_of_use(std::vector<Alarm>& alarms, AlarmCode code, std::uint64_t used,
                      std::uint64_t limit, AlarmValues values = {});

}  // namespace gavel::core
