#pragma once

#include "api/options.h"

namespace gavel::daemon {

// Logs a completed request at the debug level. If `logs_traces` is set, a request of a sampled
// trace is logged at the info level. Any thread may call it.
void log_request(bool logs_traces, const api::AccessRecord& request);

}  // namespace gavel::daemon
