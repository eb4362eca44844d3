#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/lock/runs.h"

namespace gavel::cli {

struct LockWait {
    std::string lock{};
    std::string session{};
    std::optional<std::chrono::steady_clock::time_point> deadline{};  // None: for ever.
    bool no_wait = false;
    bool shared = false;
    std::optional<std::uint64_t> limit{};  // How many may share it.
    RunOptions run{};
    std::vector<std::string> enclosing_sessions{};  // These cannot release before this wait ends.
    // How long one request is left open. A place in the queue belongs to the session, so a repeat
    // through another member keeps it, and a member that has fallen silent costs no more than this.
    // A proxy takes a member for dead that is silent for longer; the least patient ones after 30 s.
    std::chrono::milliseconds poll{25000};
};

struct LockWaitEnd {
    // `timed_out` means that the lock was held at the deadline, and `outage` that no member told.
    // `skipped` means that the label may have no further run.
    enum class Kind {
        granted,
        skipped,
        busy,
        timed_out,
        outage,
        interrupted,
        session_ended,
        lost,
        failed
    };
    Kind kind = Kind::failed;
    std::uint64_t token = 0;  // Of a grant.
    std::string label{};      // This and the attempt are set if the grant is a run.
    std::uint64_t attempt = 0;
    Failure failure{};  // This is the last one, unless the lock was granted.
};

// Waits in the queue of a lock until it is granted. `on_held` gets one sentence that says who
// holds it, once.
LockWaitEnd wait_for_lock(Client& client, const LockWait& wait,
                          const std::function<void(const std::string&)>& on_held);

// Who has a lock that was not got: the refusal names a session, and the lock itself, asked for it,
// has what there is to know. Empty when nobody has it.
std::string account_of_holders(Client& client, const std::string& lock, const Failure& refusal);

}  // namespace gavel::cli
