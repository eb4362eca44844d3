#include "api/consul/agent.h"

#include <algorithm>

namespace gavel::api::consul {
namespace {

bool has_expired(const Agent::Check& check, Agent::Time now) {
    return check.type == "ttl" && now - check.renewed_at >= check.ttl;
}

// Returns the check as it is at `now`. Only a TTL check that was renewed in time can be healthy.
Agent::Check evaluate_check(Agent::Check check, Agent::Time now) {
    if (check.type != "ttl") {
        check.status = "critical";
        check.output = "Gavel does not run " + check.type + " checks";
    } else if (has_expired(check, now)) {
        check.status = "critical";
        check.output = check.output.empty()
                           ? "TTL expired"
                           : "TTL expired (last output before timeout follows): " + check.output;
    }
    return check;
}

// A check that is registered again keeps its status. Its TTL restarts unless it has expired.
void store_check(Agent::Checks& checks, const std::string& id, Agent::Check check,
                 Agent::Time now) {
    check.renewed_at = now;
    if (const auto found = checks.find(id); found != checks.end()) {
        const Agent::Check& previous = found->second;
        check.status = evaluate_check(previous, now).status;
        check.output = previous.output;
        if (has_expired(previous, now)) check.renewed_at = previous.renewed_at;
    }
    checks.insert_or_assign(id, std::move(check));
}

}  // namespace

std::optional<Agent::Refusal> Agent::add(const Registrant& caller, const std::string& id,
                                         Service service, const Checks& checks,
                                         bool replaces_checks, Time now) {
    const std::lock_guard guard(mutex_);
    Entries& own = by_owner_[caller.id];
    const auto is_new = [&](const auto& entry) { return !own.checks.contains(entry.first); };
    const auto is_replaced = [&](const auto& entry) {
        return replaces_checks && entry.second.service == id && !checks.contains(entry.first);
    };
    const auto more_checks =
        std::ranges::count_if(checks, is_new) - std::ranges::count_if(own.checks, is_replaced);
    if (auto refusal = refusal_of_growth(caller, own.services.contains(id) ? 0 : 1, more_checks))
        return refusal;
    own.services.insert_or_assign(id, std::move(service));
    std::erase_if(own.checks, is_replaced);
    for (const auto& [check_id, check] : checks) store_check(own.checks, check_id, check, now);
    return std::nullopt;
}

std::optional<Agent::Refusal> Agent::add(const Registrant& caller, const std::string& id,
                                         Check check, Time now) {
    const std::lock_guard guard(mutex_);
    Entries& own = by_owner_[caller.id];
    if (!check.service.empty() && !own.services.contains(check.service))
        return Refusal::no_such_service;
    if (auto refusal = refusal_of_growth(caller, 0, own.checks.contains(id) ? 0 : 1))
        return refusal;
    store_check(own.checks, id, std::move(check), now);
    return std::nullopt;
}

// A registration that adds nothing succeeds even above a limit, because programs repeat theirs.
std::optional<Agent::Refusal> Agent::refusal_of_growth(const Registrant& caller,
                                                       std::ptrdiff_t services,
                                                       std::ptrdiff_t checks) const {
    const auto exceeds = [](std::size_t count, std::ptrdiff_t growth, std::uint64_t limit) {
        return growth > 0 && count + static_cast<std::size_t>(growth) > limit;
    };
    if (caller.limit != 0 &&
        exceeds(by_owner_.at(caller.id).size(), services + checks, caller.limit))
        return Refusal::identity_limit;
    std::size_t all_services = 0;
    std::size_t all_checks = 0;
    for (const auto& [owner, entries] : by_owner_) {
        all_services += entries.services.size();
        all_checks += entries.checks.size();
    }
    const std::size_t limit = entries_max + (caller.is_operator ? operator_reserve : 0);
    if (exceeds(all_services, services, limit) || exceeds(all_checks, checks, limit))
        return Refusal::member_limit;
    return std::nullopt;
}

void Agent::remove_service(const Registrant& caller, const std::string& id) {
    const std::lock_guard guard(mutex_);
    for (const auto owner : owners_visible_to(caller)) {
        Entries& entries = by_owner_.at(owner);
        if (entries.services.erase(id) == 0) continue;
        std::erase_if(entries.checks,
                      [&](const auto& entry) { return entry.second.service == id; });
        return;
    }
}

void Agent::remove_check(const Registrant& caller, const std::string& id) {
    const std::lock_guard guard(mutex_);
    if (Entries* entries = entries_with_check(caller, id)) entries->checks.erase(id);
}

bool Agent::report(const Registrant& caller, const std::string& id, std::string status,
                   std::string output, Time now) {
    const std::lock_guard guard(mutex_);
    Entries* entries = entries_with_check(caller, id);
    if (entries == nullptr) return false;
    Check& check = entries->checks.at(id);
    if (check.type != "ttl") return false;
    check.status = std::move(status);
    check.output = std::move(output);
    check.renewed_at = now;
    return true;
}

void Agent::forget_identities(const std::function<bool(statemachine::IdentityId)>& is_removed) {
    const std::lock_guard guard(mutex_);
    std::erase_if(by_owner_, [&](const auto& entry) {
        return entry.second.size() == 0 || is_removed(entry.first);
    });
}

Agent::Services Agent::services(const Registrant& caller) const {
    const std::lock_guard guard(mutex_);
    Services listed;
    for (const auto owner : owners_visible_to(caller)) {
        const Services& services = by_owner_.at(owner).services;
        listed.insert(services.begin(), services.end());
    }
    return listed;
}

Agent::ListedChecks Agent::checks(const Registrant& caller, Time now) const {
    const std::lock_guard guard(mutex_);
    ListedChecks listed;
    for (const auto owner : owners_visible_to(caller)) {
        const Entries& entries = by_owner_.at(owner);
        for (const auto& [id, check] : entries.checks) {
            const auto service = entries.services.find(check.service);
            listed.try_emplace(
                id, ListedCheck{evaluate_check(check, now),
                                service != entries.services.end() ? service->second : Service()});
        }
    }
    return listed;
}

bool Agent::has_check(const Registrant& caller, const std::string& id) const {
    const std::lock_guard guard(mutex_);
    return std::ranges::any_of(owners_visible_to(caller),
                               [&](auto owner) { return by_owner_.at(owner).checks.contains(id); });
}

std::uint64_t Agent::count_of(statemachine::IdentityId identity) const {
    return count_visible_to({.id = identity});
}

std::size_t Agent::count_visible_to(const Registrant& caller) const {
    const std::lock_guard guard(mutex_);
    std::size_t count = 0;
    for (const auto owner : owners_visible_to(caller)) count += by_owner_.at(owner).size();
    return count;
}

std::vector<statemachine::IdentityId> Agent::owners_visible_to(const Registrant& caller) const {
    std::vector<statemachine::IdentityId> owners;
    if (by_owner_.contains(caller.id)) owners.push_back(caller.id);
    if (!caller.is_operator) return owners;
    for (const auto& [owner, entries] : by_owner_) {
        if (owner != caller.id) owners.push_back(owner);
    }
    return owners;
}

Agent::Entries* Agent::entries_with_check(const Registrant& caller, const std::string& id) {
    for (const auto owner : owners_visible_to(caller)) {
        if (Entries& entries = by_owner_.at(owner); entries.checks.contains(id)) return &entries;
    }
    return nullptr;
}

std::chrono::milliseconds Agent::time_without_leader(bool knows_leader, Time now) {
    using std::chrono::milliseconds;
    if (!knows_leader)
        return std::max(std::chrono::ceil<milliseconds>(now - leader_seen_at_.load()),
                        milliseconds(1));
    leader_seen_at_ = now;
    return milliseconds(0);
}

Agent::Registrant prepare_registrant(const Call& call) {
    call.services.agent.forget_identities([&](statemachine::IdentityId id) {
        const auto access = call.services.gateway.access();
        const bool is_known = access->is_on() && access != statemachine::closed_access_state();
        return is_known && access->rights_of(id) == nullptr;
    });
    const statemachine::Rights& rights = *call.auth.principal.rights;
    return {.id = rights.id(),
            .is_operator = call.auth.has_reserve(),
            .limit = rights.allowance().registrations};
}

}  // namespace gavel::api::consul
