#pragma once

#include <sys/types.h>

#include "cli/lock/lease.h"

namespace gavel::cli {

// `gavel lock` may be killed or frozen while its command runs on. For as long as this object lives,
// a small process in a session of its own ends the command's group in that case, before the lock
// can be another's.
class Warden {
public:
    Warden(pid_t group, const Lease& lease, OnLost on_lost);
    ~Warden();
    Warden(const Warden&) = delete;
    Warden& operator=(const Warden&) = delete;

    // False: there is no room for another process.
    bool stands() const { return pid_ > 0; }
    // When this process would kill the group itself. The warden waits a little longer.
    void set_deadline(BootClock::time_point kill_at);
    bool has_killed() const;

private:
    struct Shared;
    [[noreturn]] void keep_watch(pid_t parent, pid_t group, const Lease& lease, OnLost on_lost);

    Shared* shared_ = nullptr;
    pid_t pid_ = -1;
};

}  // namespace gavel::cli
