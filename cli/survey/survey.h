#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/endpoint.h"
#include "cli/client/failure.h"
#include "cli/command_failure.h"
#include "cli/exit_code.h"
#include "cli/survey/restart_queue.h"
#include "doctor/health_check.h"

namespace gavel::cli {

using doctor::AccessStatus;
using doctor::KnownMember;
using doctor::MemberStatus;
using doctor::PortStatus;

// One address that was asked, and what came of it.
struct Asked {
    std::string url{};
    bool given = false;   // By the one who asks; else a member names it.
    std::string error{};  // Empty: it answered.
    // The error without its request ID, so it stays the same when the status request fails again.
    std::string cause{};
    MemberStatus status{};
    std::vector<KnownMember> members{};
    bool has_pending = false;  // A set is decided that does not govern yet.
    // How far its clock is ahead of ours, and how far that may be off.
    std::optional<std::chrono::milliseconds> clock_ahead{};
    std::chrono::milliseconds clock_error{};
    bool lacks_state = false;
    bool refuses_caller = false;
    std::chrono::steady_clock::time_point at = std::chrono::steady_clock::now();
    Failure::Mismatch mismatch{};
    // The address or this tool's files are wrong, so the error says nothing about the member.
    bool is_misaddressed = false;
    bool has_no_listener = false;  // A member that is only silent may still run.

    bool answered() const { return error.empty(); }
    CommandFailure failure() const {
        return CommandFailure(error, refuses_caller ? exit_denied : exit_unavailable);
    }
};

struct Survey {
    std::vector<Asked> asked{};
    bool is_by_socket_alone = false;  // No other endpoint was given, and no file of TLS.
    std::string cluster{};            // Its name in config.toml, if any.
    RestartQueue turns{};             // Only the doctor asks for them.
    // Where not all could be asked: who does not hear whom, as best() has been told.
    std::set<std::pair<std::uint64_t, std::uint64_t>> apart{};
    std::optional<std::size_t> alive_told{};  // Likewise: the voters that a member counts itself.

    // It may be well: whoever comes by the socket has no certificate or token for the members'
    // ports.
    bool lacks_files_for(const Asked& one) const {
        if (one.refuses_caller) return true;
        return is_by_socket_alone && !one.given && one.mismatch != Failure::Mismatch::none;
    }
    // Its address is that of another member, as where all tell a balancer's, or loopback.
    bool is_hidden(const KnownMember& member) const;
    bool cannot_ask(const KnownMember& member) const;
    // Members that it cannot ask may have a leader among them.
    bool is_partial() const;

    // What the member knows that knows most: the leader if it answered, else the one furthest on.
    // Of the cluster that most given endpoints belong to. Null: nobody answered.
    const Asked* best() const;
    // The member of the same cluster as best(): another one's has nothing but its number in common.
    const Asked* find(std::uint64_t member) const;
};

// Asks all endpoints at once, then the members that these name and that nobody asked yet, and
// so on. Each round takes little more than `patience`, whoever is silent; nobody is waited for any
// more once `interrupt_fd` is readable. A member that refused the caller in `last` is for a minute
// only asked whether it lives, since each refusal goes into its audit.
Survey take_survey(const std::vector<Endpoint>& endpoints, std::chrono::milliseconds patience,
                   int interrupt_fd = -1, const Survey& last = {});
// Asks only the endpoints.
Survey take_survey_of(const std::vector<Endpoint>& endpoints, std::chrono::milliseconds patience);

}  // namespace gavel::cli
