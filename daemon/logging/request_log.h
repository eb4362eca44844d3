#pragma once

#include "api/options.h"

namespace gavel::daemon {

// One line for an answered request: at the level debug, or at info if it is part of a sampled trace
// and `logs_traces`. From any thread.
void log_request(bool logs_traces, const api::AccessRecord& request);

}  // namespace gavel::daemon
