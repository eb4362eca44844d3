#pragma once

#include <sys/types.h>

// While a child has the terminal, only its process group receives ^C, and its exit status does not
// distinguish that from a SIGINT sent with kill. The detector is a small process in that group
// which can tell the difference.
namespace gavel::cli {

// Returns the detector's PID, or -1 if no process can be created.
pid_t start_interrupt_detector(pid_t group);
// Stops the detector, and returns whether the group received ^C.
bool stop_interrupt_detector(pid_t detector);
// Sends SIGINT to this process's group, so that the detector of an enclosing `gavel` counts it as
// ^C.
void forward_interrupt();

}  // namespace gavel::cli
