#pragma once

#include <sys/types.h>

#include "cli/process/warden.h"

// These small processes observe what the terminal's job control does to a child's command.
namespace gavel::cli {

// While a child has the terminal, only its process group receives ^C, and its exit status does not
// distinguish that from a SIGINT sent with kill. The detector is a small process in that group
// which can tell the difference.

// Returns the detector's PID, or -1 if no process can be created.
pid_t start_interrupt_detector(pid_t group);
// Stops the detector, and returns whether the group received ^C.
bool stop_interrupt_detector(pid_t detector);
// Sends SIGINT to this process's group, so that the detector of an enclosing `gavel` counts it as
// ^C.
void forward_interrupt();

// `gavel lock` stops when its command does, and sends no keep-alives meanwhile. A SIGCONT to the
// command alone would let it run without its lock. While this object exists, a small process
// watches the stopped command, and resumes gavel's process group when the command resumes. The
// supervisor owns it while it is stopped.
class ResumeMonitor {
public:
    // Nothing is resumed if the warden has killed the command, because the enclosing script would
    // continue.
    ResumeMonitor(pid_t command, const Warden& warden);
    ~ResumeMonitor();
    ResumeMonitor(const ResumeMonitor&) = delete;
    ResumeMonitor& operator=(const ResumeMonitor&) = delete;

private:
    pid_t pid_ = -1;  // It is -1 if /proc is missing or no process can be created.
};

}  // namespace gavel::cli
