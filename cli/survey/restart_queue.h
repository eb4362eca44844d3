#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/client/client.h"
#include "doctor/health_check.h"

// This is the cluster's record of rolling restarts (docs/upgrade.md, "Rolling restart"). It
// consists of ordinary locks and keys, so members need no special rules:
// - The lock gavel/restart decides which member restarts next, and queues the others.
// - The lock gavel/restart/NAME is held while that member is restarting.
// - The key gavel/restart/NAME is a note that says why its last restart failed.
namespace gavel::cli {

inline constexpr const char* restart_lock = "gavel/restart";
// The name of a run's session is this, followed by the member's name.
inline constexpr std::string_view restart_session = "restart of ";
inline constexpr std::chrono::minutes ready_within_default{5};
// A member must stay healthy this long, so that a version that crashes right after its start does
// not reach the next host.
inline constexpr std::chrono::seconds settling_time{5};

struct RestartQueue {
    struct Entry {
        std::string session{};
        std::string session_name{};

        // Returns an empty string if the session belongs to a client that blocks restarts, not to a
        // run.
        std::string member() const;
        std::string label() const;
        std::uint64_t number() const;  // Returns the revision that created the session.
    };
    struct Restart {
        std::chrono::milliseconds elapsed{};
        std::chrono::milliseconds ready_within = ready_within_default;
        std::uint64_t boot = 0;  // This is the member's boot ID before the restart.
    };
    struct Note {
        std::string why{};
        bool cancels_waiters = false;  // The runs that were waiting are cancelled.
        std::uint64_t revision = 0;
    };

    std::uint64_t revision = 0;
    std::optional<Entry> holder{};
    std::uint64_t token = 0;
    std::optional<Restart> restart{};  // This is the holder's restart, once it has begun.
    std::vector<Entry> waiters{};
    std::map<std::string, Note> notes{};  // The keys are member names.

    // Returns whether the session holds the lock or waits for it.
    bool has(const std::string& session) const;
    std::vector<Entry> runs_of(const std::string& member) const;
    // Returns why the holder's restart counts as failed, or nothing if it does not.
    std::optional<std::string> overdue() const;
};

// `how` supplies the time limits. A stale read needs no leader. Only the notes of `members` are
// read.
Result<RestartQueue, Failure> read_restart_queue(Client& client, Call how, bool stale,
                                                 const std::vector<doctor::KnownMember>& members);

// Returns the name of the member's own lock, which is also the key of its note.
inline std::string restart_name_of(const std::string& member) {
    return std::string(restart_lock) + '/' + member;
}

}  // namespace gavel::cli
