#pragma once

#include <sys/types.h>

// While a child has the terminal, ^C comes to its group alone, and its status does not tell that
// from an INT that was sent to it. A witness is a small process in that group.
namespace gavel::cli {

// -1: there is no room for another process.
pid_t place_witness(pid_t group);
// Ends it. Whether the group got an INT that this process did not send.
bool hear_witness(pid_t witness);

}  // namespace gavel::cli
