#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/client/client.h"
#include "doctor/member_status.h"

// What the cluster knows of restarts in turn (docs/upgrade.md, "Rolling restart"). It stands in
// ordinary locks and keys, so members need no rules for it:
//   the lock gavel/restart        whose turn it is, and who waits
//   the lock gavel/restart/NAME   that member is restarting
//   the key gavel/restart/NAME    why its last restart did not end well
namespace gavel::cli {

inline constexpr const char* turn_lock = "gavel/restart";
inline constexpr std::chrono::minutes ready_within_default{5};
// A program that dies right after its start must not reach the next host.
inline constexpr std::chrono::seconds settling{5};

struct Turns {
    struct Place {
        std::string session{};
        std::string session_name{};

        // Empty: the session is no restart's, but that of somebody who holds restarts up.
        std::string member() const;
        std::string called() const;
        std::uint64_t number() const;  // The revision that opened the session.
    };
    struct Restart {
        std::chrono::milliseconds lasts{};
        std::chrono::milliseconds ready_within = ready_within_default;
        std::uint64_t boot = 0;  // Of the member before.
    };
    struct Note {
        std::string why{};
        bool ends_turn = false;  // Those who waited meanwhile keep their programs.
        std::uint64_t revision = 0;
    };

    std::uint64_t revision = 0;
    std::optional<Place> holder{};
    std::uint64_t token = 0;
    std::optional<Restart> restart{};  // The holder's, once it has begun.
    std::vector<Place> queue{};
    std::map<std::string, Note> notes{};  // By member.

    bool has(const std::string& session) const;  // It holds the lock, or waits.
    std::vector<Place> runs_of(const std::string& member) const;
    // Why the holder's restart counts as failed; none: it does not.
    std::optional<std::string> overdue() const;
};

// `how` gives the patience. A stale look needs no leader. Only the notes of `members` are read.
Result<Turns, Failure> read_turns(Client& client, Call how, bool stale,
                                  const std::vector<doctor::KnownMember>& members);

std::string session_name_of_restart(const std::string& member);
Call queue_for_turn_call(const std::string& session);
Call begin_restart_call(const std::string& member, const std::string& session,
                        const Turns::Restart& restart);
// Only a restart that has done no harm releases that lock itself.
Call end_restart_call(const std::string& member, const std::string& session);
Result<bool, Failure> has_ended_well(Client& client, const Turns::Place& restarted);
Call put_note_call(const std::string& member, const Turns::Note& note);
Call delete_note_call(const std::string& member);

}  // namespace gavel::cli
