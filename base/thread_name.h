#pragma once

#include <sys/prctl.h>

namespace gavel {

// As `top -H` and `perf` show the calling thread. The system keeps 15 bytes.
inline void name_thread(const char* name) { ::prctl(PR_SET_NAME, name); }

}  // namespace gavel
