#pragma once

#include "api/call.h"
#include "api/watch/watch_filter.h"

namespace gavel::api {

// By the parameters prefix, key, locks, lock and members, as far as the route has them. It is tidy.
Result<WatchFilter, Problem> filter_asked_for(const Call& call);

}  // namespace gavel::api
