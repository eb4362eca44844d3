#pragma once

#include <sys/types.h>

// While a child has the terminal, ^C comes to its group alone, and its status does not tell that
// from an INT that was sent to it. A witness is a small process in that group.
namespace gavel::cli {

// -1: there is no room for another process.
pid_t place_witness(pid_t group);
// Ends it. Whether ^C came to the group.
bool hear_witness(pid_t witness);
// Sends INT to our own group. The witness of a `gavel` around this one takes it for ^C.
void pass_key_on();

}  // namespace gavel::cli
