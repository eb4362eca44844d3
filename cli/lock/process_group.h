#pragma once

#include <sys/types.h>

#include <set>

// What /proc tells of processes that are not our children.
namespace gavel::cli {

bool is_or_descends_from(pid_t process, pid_t ancestor);
bool has_a_stopped_process(pid_t group);

// Finds out when the last process of a group has ended. It sends the group no signal: STOP and CONT
// can leave a process stopped that forks just then, or make the kernel hang up on the group.
class GroupCensus {
public:
    explicit GroupCensus(pid_t group) : group_(group) {}

    // True also where that cannot be told yet: ask again a little later.
    bool may_live();

private:
    bool finds_the_dead_alone();

    pid_t group_;
    pid_t living_ = 0;           // One that lived at the last search.
    std::set<pid_t> settled_{};  // Those that an earlier search found ended, or in another group.
};

}  // namespace gavel::cli
