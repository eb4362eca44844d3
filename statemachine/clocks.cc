#include "statemachine/clocks.h"

#include <algorithm>

#include "statemachine/legacy/level_1.h"

namespace gavel::statemachine {

TimeMs date_at(const Globals& globals, TimeMs stamp) {
    if (level_1::applies(globals.level)) return level_1::time_after(globals.time, stamp);
    if (stamp <= 0) return globals.time;
    return globals.time - stamp >= step_back_ms_min ? stamp : std::max(globals.time, stamp);
}

TimeMs age_clock(const Globals& globals) {
    return level_1::applies(globals.level) ? globals.time : globals.elapsed;
}

void advance_clocks(Globals& globals, const Entry& entry) {
    Reading& last = globals.reading;
    // A deposed leader's command may be chosen among its successor's, long after it was stamped.
    // The same holds for a command from before the upgrade. Its early stamp does not mean that the
    // clocks went back.
    const bool is_late = !entry.reading || entry.reading->ballot < last.ballot;
    globals.time = date_at(globals, is_late ? std::max(entry.stamp, globals.time) : entry.stamp);
    if (level_1::applies(globals.level)) return;
    // The time around a late command is not counted, because it would make the command seem older
    // than it is.
    if (is_late) {
        last.at = 0;
    } else if (entry.reading->ballot > last.ballot || last.at == 0) {
        last = *entry.reading;
    } else if (entry.reading->at > last.at) {
        globals.elapsed += entry.reading->at - last.at;
        last.at = entry.reading->at;
    }
}

DurationMs delay_left(const Lock& lock, TimeMs now) {
    if (lock.delay_ends == 0) return level_1::delay_left(lock);
    return std::max<DurationMs>(lock.delay_ends - now, 0);
}

}  // namespace gavel::statemachine
