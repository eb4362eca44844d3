#pragma once

#include <sys/types.h>

#include "cli/lock/warden.h"

namespace gavel::cli {

// `gavel lock` stops when its command does, and sends no keep-alives meanwhile. A SIGCONT to the
// command alone would let it run without its lock. While this object exists, a small process
// watches the stopped command, and resumes gavel's process group when the command resumes. The
// supervisor owns it while it is stopped.
class StopSentry {
public:
    // Nothing is resumed if the watchdog has killed the command, because the enclosing script would
    // continue.
    StopSentry(pid_t command, const Warden& warden);
    ~StopSentry();
    StopSentry(const StopSentry&) = delete;
    StopSentry& operator=(const StopSentry&) = delete;

private:
    pid_t pid_ = -1;  // It is -1 if /proc is missing or no process can be created.
};

}  // namespace gavel::cli
