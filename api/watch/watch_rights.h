#pragma once

#include "api/call.h"
#include "core/watch/watch_filter.h"

// A watch sees the part of its filter that the caller may read. It closes when that part changes.
namespace gavel::api {

// The filter must be tidy, and so is the result.
core::WatchFilter readable_part(const core::WatchFilter& filter,
                                const statemachine::Rights& rights);
core::WatchFilter match_all_filter();
bool may_read_something(const statemachine::Rights& rights);

// Returns the right to report as missing when the caller may read nothing of the filter.
statemachine::Permission first_need_of(const core::WatchFilter& filter);

// Makes the call fail as soon as the readable part of `requested` differs from `part`.
void bind_to_rights(Call& call, core::WatchFilter requested, const core::WatchFilter& part);

}  // namespace gavel::api
