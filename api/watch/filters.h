#pragma once

#include "api/call.h"
#include "core/watch/watch_filter.h"

// These functions turn a request into the filter of a watch. A watch sees the part of its filter
// that the caller may read. It closes when that part changes.
namespace gavel::api {

// Builds a tidy filter from the parameters prefix, key, locks, lock and members, as far as the
// route accepts them.
Result<core::WatchFilter, Problem> parse_watch_filter(const Call& call);

// The filter must be tidy, and so is the result.
core::WatchFilter readable_part(const core::WatchFilter& filter,
                                const statemachine::Rights& rights);
core::WatchFilter match_all_filter();
bool may_read_something(const statemachine::Rights& rights);

// Returns the oldest revision after which the caller may see the changes of all keys of the filter,
// which it must be allowed to read.
statemachine::Revision readable_from(const core::WatchFilter& filter,
                                     const statemachine::Rights& rights);

// Returns the right to report as missing when the caller may read nothing of the filter.
statemachine::Permission first_need_of(const core::WatchFilter& filter);

// Makes the call fail as soon as the readable part of `requested` differs from `part`.
void bind_to_rights(Call& call, core::WatchFilter requested, const core::WatchFilter& part);

}  // namespace gavel::api
