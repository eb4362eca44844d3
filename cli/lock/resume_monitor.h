#pragma once

#include <sys/types.h>

#include "cli/lock/child_watchdog.h"

namespace gavel::cli {

// `gavel lock` stops when its command does, and sends no keep-alives meanwhile. A SIGCONT to the
// command alone would let it run without its lock. While this object exists, a small process
// watches the stopped command, and resumes gavel's process group when the command resumes. The
// supervisor owns it while it is stopped.
class ResumeMonitor {
public:
    // Nothing is resumed if the watchdog has killed the command, because the enclosing script would
    // continue.
    ResumeMonitor(pid_t command, const ChildWatchdog& watchdog);
    ~ResumeMonitor();
    ResumeMonitor(const ResumeMonitor&) = delete;
    ResumeMonitor& operator=(const ResumeMonitor&) = delete;

private:
    pid_t pid_ = -1;  // It is -1 if /proc is missing or no process can be created.
};

}  // namespace gavel::cli
