#include "api/consul/agent.h"

#include <algorithm>

namespace gavel::api::consul {

bool Agent::add(const std::string& id, Service service, const Checks& checks,
                bool replaces_checks) {
    const std::lock_guard guard(mutex_);
    const auto new_checks = std::ranges::count_if(
        checks, [this](const auto& entry) { return !checks_.contains(entry.first); });
    const auto is_replaced = [&](const auto& entry) {
        return replaces_checks && entry.second.service == id && !checks.contains(entry.first);
    };
    const auto remaining = std::ssize(checks_) - std::ranges::count_if(checks_, is_replaced);
    if (!services_.contains(id) && services_.size() == entries_max) return false;
    if (static_cast<std::size_t>(remaining + new_checks) > entries_max) return false;
    services_.insert_or_assign(id, std::move(service));
    std::erase_if(checks_, is_replaced);
    for (const auto& [check_id, check] : checks) store_check(check_id, check);
    return true;
}

bool Agent::add(const std::string& id, Check check) {
    const std::lock_guard guard(mutex_);
    if (!checks_.contains(id) && checks_.size() == entries_max) return false;
    store_check(id, std::move(check));
    return true;
}

// A check that is registered again keeps its last reported status.
void Agent::store_check(const std::string& id, Check check) {
    if (const auto previous = checks_.find(id); previous != checks_.end()) {
        check.status = previous->second.status;
        check.output = previous->second.output;
    }
    checks_.insert_or_assign(id, std::move(check));
}

void Agent::remove_service(const std::string& id) {
    const std::lock_guard guard(mutex_);
    if (services_.erase(id) != 0)
        std::erase_if(checks_, [&](const auto& entry) { return entry.second.service == id; });
}

void Agent::remove_check(const std::string& id) {
    const std::lock_guard guard(mutex_);
    checks_.erase(id);
}

bool Agent::report(const std::string& id, std::string status, std::string output) {
    const std::lock_guard guard(mutex_);
    const auto check = checks_.find(id);
    if (check == checks_.end() || check->second.type != "ttl") return false;
    check->second.status = std::move(status);
    check->second.output = std::move(output);
    return true;
}

Agent::Services Agent::services() const {
    const std::lock_guard guard(mutex_);
    return services_;
}

Agent::Checks Agent::checks() const {
    const std::lock_guard guard(mutex_);
    return checks_;
}

std::size_t Agent::size() const {
    const std::lock_guard guard(mutex_);
    return services_.size() + checks_.size();
}

std::chrono::milliseconds Agent::time_without_leader(bool knows_leader, Time now) {
    using std::chrono::milliseconds;
    if (!knows_leader)
        return std::max(std::chrono::ceil<milliseconds>(now - leader_seen_at_.load()),
                        milliseconds(1));
    leader_seen_at_ = now;
    return milliseconds(0);
}

}  // namespace gavel::api::consul
