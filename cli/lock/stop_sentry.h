#pragma once

#include <sys/types.h>

#include "cli/lock/warden.h"

namespace gavel::cli {

// `gavel lock` stops when its command does, and keeps no session alive meanwhile. Whoever sends
// CONT to the command alone would let it run without its lock. For as long as this object lives, a
// small process watches the stopped command, and wakes our process group when it is stopped no
// more.
class StopSentry {
public:
    // A command that the warden has killed wakes nobody: the script around us would go on.
    StopSentry(pid_t command, const Warden& warden);
    ~StopSentry();
    StopSentry(const StopSentry&) = delete;
    StopSentry& operator=(const StopSentry&) = delete;

private:
    pid_t pid_ = -1;  // -1: there is no /proc, or no room for another process.
};

}  // namespace gavel::cli
