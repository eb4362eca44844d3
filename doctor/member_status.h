#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "alarms/alarm.h"

namespace gavel::doctor {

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
    bool is_founding = false;  // It waits for the other initial members.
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
    std::vector<Alarm> alarms{};
    // A program that tells no level knows only the first.
    std::uint64_t level = 1;
    std::uint64_t newest_level = 1;
    std::uint64_t marked_level = 1;
    std::uint64_t compared = 0;
    std::uint64_t boot = 0;
    PortStatus clients{};
    PortStatus peers{};
    AccessStatus access{};
    std::string url{};  // At which it answers.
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
    bool is_ready = true;  // As it has lately told; an older program does not.
    std::vector<std::uint64_t> unheard_by{};

    // Each member is heard from once a second at least.
    bool is_heard() const {
        return last_contact && *last_contact <= std::chrono::milliseconds(2'400);
    }
};

}  // namespace gavel::doctor
