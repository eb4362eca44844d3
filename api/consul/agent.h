#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "api/call.h"
#include "statemachine/access/records.h"

namespace gavel::api::consul {

// The local state of a Consul agent. Programs register their services in addition to their real
// work, and read them back. Gavel does not replicate them. The server owns the agent, and all HTTP
// threads share it.
//
// Each identity has its own IDs, so it can neither detect nor occupy those of another. An operator
// also sees and changes the entries of others. If IDs are equal, it sees its own entry, or else
// that of the oldest identity.
class Agent {
public:
    using Time = std::chrono::steady_clock::time_point;

    static constexpr std::size_t entries_max = 256;  // Services and checks each have this limit.
    static constexpr std::size_t operator_reserve = 64;
    static constexpr std::size_t entry_bytes_max = 8U << 10U;

    struct Registrant {
        statemachine::IdentityId id{};
        bool is_operator{};     // This is false without access control.
        std::uint64_t limit{};  // This limits its services plus its checks, unless it is 0.
    };
    struct Endpoint {
        std::string address{};
        std::uint64_t port{};
    };
    struct Service {
        std::string name{};
        std::vector<std::string> tags{};
        std::map<std::string, std::string> meta{};
        Endpoint endpoint{};
        std::map<std::string, Endpoint> tagged_endpoints{};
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
        std::chrono::nanoseconds ttl{};
        Time renewed_at{};  // The agent sets this at each registration and report.
    };
    struct ListedCheck {
        Check check{};
        Service service{};  // This is empty for a check of the node.
    };
    // These maps are keyed by ID.
    using Services = std::map<std::string, Service>;
    using Checks = std::map<std::string, Check>;
    using ListedChecks = std::map<std::string, ListedCheck>;

    enum class Refusal : std::uint8_t { identity_limit, member_limit, no_such_service };

    // A refused registration changes nothing.
    [[nodiscard]] std::optional<Refusal> add(const Registrant& caller, const std::string& id,
                                             Service service, const Checks& checks,
                                             bool replaces_checks, Time now);
    [[nodiscard]] std::optional<Refusal> add(const Registrant& caller, const std::string& id,
                                             Check check, Time now);
    // This also removes the service's checks.
    void remove_service(const Registrant& caller, const std::string& id);
    void remove_check(const Registrant& caller, const std::string& id);
    // Returns false if the caller has no TTL check with this ID.
    [[nodiscard]] bool report(const Registrant& caller, const std::string& id, std::string status,
                              std::string output, Time now);
    // Calls `is_removed` under the lock, so that no newer identity can register in the meantime.
    void forget_identities(const std::function<bool(statemachine::IdentityId)>& is_removed);

    Services services(const Registrant& caller) const;
    ListedChecks checks(const Registrant& caller, Time now) const;
    bool has_check(const Registrant& caller, const std::string& id) const;
    // These two count services and checks.
    std::uint64_t count_of(statemachine::IdentityId identity) const;
    std::size_t count_visible_to(const Registrant& caller) const;

    // Returns the time since a request last found a leader.
    std::chrono::milliseconds time_without_leader(bool knows_leader, Time now);

private:
    struct Entries {
        Services services{};
        Checks checks{};
        std::size_t size() const { return services.size() + checks.size(); }
    };
    // Returns the owners whose entries the caller sees, in order of precedence.
    std::vector<statemachine::IdentityId> owners_visible_to(const Registrant& caller) const;
    // Returns null if the caller sees no check with this ID.
    Entries* entries_with_check(const Registrant& caller, const std::string& id);
    std::optional<Refusal> refusal_of_growth(const Registrant& caller, std::ptrdiff_t services,
                                             std::ptrdiff_t checks) const;

    mutable std::mutex mutex_;
    std::map<statemachine::IdentityId, Entries> by_owner_;
    std::atomic<Time> leader_seen_at_ = std::chrono::steady_clock::now();
};

// Returns the caller of an admitted request as the agent knows it. It first drops the registrations
// of removed identities, so that no request sees them or is limited by them.
Agent::Registrant prepare_registrant(const Call& call);

}  // namespace gavel::api::consul
