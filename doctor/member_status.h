#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "alarms/alarm.h"

namespace gavel::doctor {

// The TLS status that a member reports for one of its ports.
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
    std::chrono::milliseconds watched{};  // The lists of clients cover this period.
};

struct AccessStatus {
    bool is_on = false;
    bool is_narrowed = false;
    std::uint64_t refusals = 0;
    std::vector<std::string> anonymous_addresses{};
};

// The status that a member reports (GET /v1/status). A number that it omits is 0.
struct MemberStatus {
    std::uint64_t id = 0;
    std::string name{};
    std::string role{};
    std::uint64_t leader = 0;  // This is 0 if the member knows no leader.
    std::uint64_t ballot = 0;
    std::uint64_t applied = 0;
    std::uint64_t chosen = 0;
    std::uint64_t epoch = 0;
    std::uint64_t alpha = 0;
    std::string cluster{};
    std::string version{};
    bool ready = true;
    bool is_bootstrapping = false;  // The member waits for the other initial members.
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
    // A version that reports no format level supports only level 1.
    std::uint64_t level = 1;
    std::uint64_t newest_level = 1;
    std::uint64_t marked_level = 1;
    std::uint64_t compared = 0;
    std::uint64_t boot = 0;
    PortStatus clients{};
    PortStatus peers{};
    AccessStatus access{};
    std::string url{};  // The member responds at this URL.
};

// One entry of a member's list of members (GET /v1/members).
struct KnownMember {
    // Members use the same limit to validate a membership change.
    static constexpr std::uint64_t lag_limit = 4'096;

    std::uint64_t id = 0;
    std::string name{};
    bool voter = false;
    bool wants_vote = false;
    std::string client_address{};  // This is empty if the address is unknown.
    std::optional<std::uint64_t> lag{};
    // This is unset if there has been no contact.
    std::optional<std::chrono::milliseconds> last_contact{};
    std::uint64_t newest_level = 0;
    // This is unset if the queried member does not report it.
    std::optional<std::uint64_t> compared{};
    bool is_connected = true;
    bool is_ready = true;  // This is the member's latest report. Older versions do not send one.
    std::vector<std::uint64_t> unheard_by{};

    // Each member sends a message at least once a second.
    bool is_heard() const {
        return last_contact && *last_contact <= std::chrono::milliseconds(2'400);
    }
};

}  // namespace gavel::doctor
