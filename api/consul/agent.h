#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace gavel::api::consul {

// The local state of a Consul agent. Programs register their services in addition to their real
// work, and read them back. Gavel neither runs the checks nor replicates them. The server owns it,
// and all HTTP threads share it.
class Agent {
public:
    using Time = std::chrono::steady_clock::time_point;

    static constexpr std::size_t entries_max = 256;  // Services and checks each have this limit.
    static constexpr std::size_t entry_bytes_max = 8U << 10U;

    struct Service {
        std::string name{};
        std::vector<std::string> tags{};
        std::map<std::string, std::string> meta{};
        std::uint64_t port{};
        std::string address{};
        bool overrides_tags{};
        std::uint64_t passing_weight = 1;
        std::uint64_t warning_weight = 1;
    };
    struct Check {
        std::string name{};
        std::string status{};
        std::string notes{};
        std::string output{};
        std::string service{};  // This is the service's ID, or empty for a check of the node.
        std::string type{};
    };
    // Both maps are keyed by ID.
    using Services = std::map<std::string, Service>;
    using Checks = std::map<std::string, Check>;

    // These return false, and change nothing, if a limit would be exceeded.
    [[nodiscard]] bool add(const std::string& id, Service service, const Checks& checks,
                           bool replaces_checks);
    [[nodiscard]] bool add(const std::string& id, Check check);
    void remove_service(const std::string& id);  // This also removes the service's checks.
    void remove_check(const std::string& id);
    // Returns false if no TTL check has this ID.
    [[nodiscard]] bool report(const std::string& id, std::string status, std::string output);

    Services services() const;
    Checks checks() const;
    std::size_t size() const;  // This counts services and checks.

    // Returns the time since a request last found a leader.
    std::chrono::milliseconds time_without_leader(bool knows_leader, Time now);

private:
    void store_check(const std::string& id, Check check);

    mutable std::mutex mutex_;
    Services services_;
    Checks checks_;
    std::atomic<Time> leader_seen_at_ = std::chrono::steady_clock::now();
};

}  // namespace gavel::api::consul
