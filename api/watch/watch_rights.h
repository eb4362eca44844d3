#pragma once

#include "api/call.h"
#include "api/watch/watch_filter.h"

// A watch sees the part of its filter that its caller may read, for as long as that stays the same.
namespace gavel::api {

// Of a tidy filter; the result is tidy, too.
WatchFilter readable_part(const WatchFilter& filter, const statemachine::Rights& rights);
WatchFilter all_there_is();
bool may_read_something(const statemachine::Rights& rights);

// What a caller lacks who may read nothing of the filter.
statemachine::Need first_need_of(const WatchFilter& filter);

// From now on other rights end the call if they give another part of `asked` than `part`.
void bind_to_rights(Call& call, WatchFilter asked, const WatchFilter& part);

}  // namespace gavel::api
