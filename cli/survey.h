#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/endpoint.h"
#include "cli/failure.h"
#include "cli/restart/turns.h"

namespace gavel::cli {

// What a member says of the TLS of one of its ports.
struct PortStatus {
    struct Authority {
        std::string subject{};
        std::string sha256{};
        std::string begins{};
        std::vector<std::string> used_by{};
    };
    std::string mode = "off";
    std::vector<std::string> plain{};
    std::vector<Authority> authorities{};
    bool needs_certificate = false;
    std::chrono::milliseconds watched{};  // How far back it knows of clients.
};

struct AccessStatus {
    bool is_on = false;
    bool is_narrowed = false;
    std::uint64_t refusals = 0;
    std::vector<std::string> anonymous_addresses{};
};

// What a member says of itself (GET /v1/status). A number that it does not tell is 0.
struct MemberStatus {
    std::uint64_t id = 0;
    std::string name{};
    std::string role{};
    std::uint64_t leader = 0;  // 0: it knows of none.
    std::uint64_t ballot = 0;
    std::uint64_t applied = 0;
    std::uint64_t chosen = 0;
    std::uint64_t epoch = 0;
    std::uint64_t alpha = 0;
    std::string cluster{};
    std::string version{};
    bool ready = true;
    std::uint64_t sessions = 0;
    std::uint64_t keys = 0;
    std::uint64_t key_bytes = 0;
    std::uint64_t waiting = 0;
    std::uint64_t watches = 0;
    std::uint64_t log_bytes = 0;
    std::uint64_t log_bytes_max = 0;
    std::uint64_t state_bytes = 0;
    std::uint64_t state_bytes_max = 0;
    std::uint64_t elections = 0;
    std::uint64_t commits = 0;
    std::uint64_t proposals = 0;
    std::uint64_t reads = 0;
    std::vector<std::string> alarms{};
    // A program that tells no level knows only the first.
    std::uint64_t level = 1;
    std::uint64_t newest_level = 1;
    std::uint64_t marked_level = 1;
    std::uint64_t compared = 0;
    std::uint64_t boot = 0;
    PortStatus clients{};
    PortStatus peers{};
    AccessStatus access{};
};

// What a member says of another one, or of itself (GET /v1/members).
struct KnownMember {
    // The same limit by which the members judge a change of the set.
    static constexpr std::uint64_t lag_limit = 4'096;

    std::uint64_t id = 0;
    std::string name{};
    bool voter = false;
    bool wants_vote = false;
    std::string client_address{};  // Empty: it does not know.
    std::optional<std::uint64_t> lag{};
    std::optional<std::chrono::milliseconds> last_contact{};  // None: it never heard from it.
    std::uint64_t newest_level = 0;
    std::optional<std::uint64_t> compared{};  // None: the member that was asked does not tell.
    bool is_connected = true;

    // Each member is heard from once a second at least.
    bool is_heard() const {
        return last_contact && *last_contact <= std::chrono::milliseconds(2'400);
    }
};

// One address that was asked, and what came of it.
struct Asked {
    std::string url{};
    bool given = false;   // By the one who asks; else a member names it.
    std::string error{};  // Empty: it answered.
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

    bool answered() const { return error.empty(); }
};

struct Survey {
    std::vector<Asked> asked{};
    bool is_by_socket_alone = false;  // No other endpoint was given, and no file of TLS.
    std::string cluster{};            // Its name in config.toml, if any.
    Turns turns{};                    // Only the doctor asks for them.

    // It may be well: whoever comes by the socket has no certificate or token for the members'
    // ports.
    bool lacks_files_for(const Asked& one) const {
        if (one.refuses_caller) return true;
        return is_by_socket_alone && !one.given && one.mismatch != Failure::Mismatch::none;
    }
    bool cannot_ask(const KnownMember& member) const;
    // Members that it cannot ask may have a leader among them.
    bool is_partial() const;

    // What the member knows that knows most: the leader if it answered, else the one furthest on.
    // Null: nobody answered.
    const Asked* best() const;
    // The member of the same cluster as best(): another one's has nothing but its number in common.
    const Asked* find(std::uint64_t member) const;
};

// Asks all endpoints at once, then the members that these name and that nobody asked yet. Takes
// little more than twice `patience`, whoever is silent; nobody is waited for any more once
// `interrupt_fd` is readable. A member that refused the caller in `last` is for a minute only asked
// whether it lives, since each refusal goes into its audit.
Survey take_survey(const std::vector<Endpoint>& endpoints, std::chrono::milliseconds patience,
                   int interrupt_fd = -1, const Survey& last = {});
// Asks only the endpoints.
Survey take_survey_of(const std::vector<Endpoint>& endpoints, std::chrono::milliseconds patience);

}  // namespace gavel::cli
