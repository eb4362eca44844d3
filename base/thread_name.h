#pragma once

#include <sys/prctl.h>

namespace gavel {

// Sets the name that `top -H` and `perf` show for the calling thread. Linux keeps 15 bytes of it.
inline void set_thread_name(const char* name) { ::prctl(PR_SET_NAME, name); }

}  // namespace gavel
