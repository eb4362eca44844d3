#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace gavel::api::consul {

// What a Consul agent keeps for itself. Programs register their services beside their real work,
// and read them back. Gavel runs no check and tells no other member. Shared by the HTTP threads.
class Agent {
public:
    using Time = std::chrono::steady_clock::time_point;

    static constexpr std::size_t entries_max = 256;  // Of services, and of checks.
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
        std::string service{};  // Its id; empty: the check is of the node.
        std::string type{};
    };
    // By id.
    using Services = std::map<std::string, Service>;
    using Checks = std::map<std::string, Check>;

    // False: there is no room, and nothing was done.
    [[nodiscard]] bool add(const std::string& id, Service service, const Checks& checks,
                           bool replaces_checks);
    [[nodiscard]] bool add(const std::string& id, Check check);
    void remove_service(const std::string& id);  // With its checks.
    void remove_check(const std::string& id);
    // False: there is no such check with a TTL.
    [[nodiscard]] bool report(const std::string& id, std::string status, std::string output);

    Services services() const;
    Checks checks() const;
    std::size_t size() const;  // Of both.

    // Since a request last found a leader.
    std::chrono::milliseconds silence(bool knows_leader, Time now);

private:
    void keep(const std::string& id, Check check);

    mutable std::mutex mutex_;
    Services services_;
    Checks checks_;
    std::atomic<Time> led_at_ = std::chrono::steady_clock::now();
};

}  // namespace gavel::api::consul
