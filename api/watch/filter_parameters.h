#pragma once

#include "api/call.h"
#include "core/watch/watch_filter.h"

namespace gavel::api {

// Builds a tidy filter from the parameters prefix, key, locks, lock and members, as far as the
// route accepts them.
Result<core::WatchFilter, Problem> parse_watch_filter(const Call& call);

}  // namespace gavel::api
