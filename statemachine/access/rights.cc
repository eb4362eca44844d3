#include "statemachine/access/rights.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/exhaustive.h"

namespace gavel::statemachine {
namespace {

bool is_prefix_rule(const Rule& rule) { return rule.name.empty() || rule.name.ends_with('/'); }

bool has_verb(const Rule& rule, Realm realm, Verbs verbs) {
    return rule.realm == realm && (rule.verbs & verbs) != 0;
}

bool covers_all(const Rule& rule, std::string_view prefix) {
    return is_prefix_rule(rule) && prefix.starts_with(rule.name);
}

bool covers(const Rule& rule, std::string_view name) {
    return covers_all(rule, name) || rule.name == name;
}

PermissionView view_of(const Permission& permission) {
    return {permission.kind, permission.realm, permission.verbs, permission.name,
            permission.history_revision};
}

bool grants(const Rule& rule, const PermissionView& permission) {
    const bool verb_matches = has_verb(rule, permission.realm, permission.verbs);
    switch (permission.kind) {
        case Permission::Kind::name:
            return verb_matches && covers(rule, permission.name);
        case Permission::Kind::prefix:
            return verb_matches && covers_all(rule, permission.name);
        case Permission::Kind::some:
            return verb_matches &&
                   (covers_all(rule, permission.name) || rule.name.starts_with(permission.name));
        case Permission::Kind::sessions:
            return has_verb(rule, Realm::locks, verb::acquire) ||
                   has_verb(rule, Realm::config, verb::write);
        case Permission::Kind::joining:
            return has_verb(rule, Realm::members, verb::write);
        case Permission::Kind::operators:
            break;
    }
    return false;
}

Denied denial_for(const PermissionView& permission) {
    using Why = Denied::Why;
    if (permission.kind == Permission::Kind::operators) return {.why = Why::not_operator};
    if (permission.kind == Permission::Kind::sessions) return {.why = Why::no_sessions};
    if (permission.kind == Permission::Kind::joining) {
        return {.why = Why::no_right, .realm = Realm::members, .verbs = verb::write};
    }
    return {.why = Why::no_right,
            .realm = permission.realm,
            .verbs = permission.verbs,
            .name = std::string(permission.name),
            .is_prefix = permission.kind != Permission::Kind::name};
}

Ptr<Policy> expand_templates(Ptr<Policy> policy, const std::string& identity) {
    if (std::ranges::none_of(policy->rules, &Rule::is_template)) return policy;
    Policy expanded = *policy;
    for (Rule& rule : expanded.rules) {
        if (!std::exchange(rule.is_template, false)) continue;
        for (auto at = rule.name.find(identity_placeholder); at != std::string::npos;
             at = rule.name.find(identity_placeholder, at + identity.size())) {
            rule.name.replace(at, identity_placeholder.size(), identity);
        }
    }
    return std::make_shared<const Policy>(std::move(expanded));
}

Allowance effective_allowance(const Allowance& own, const std::vector<Ptr<Policy>>& policies) {
    constexpr std::array limits{&Allowance::sessions,     &Allowance::idempotency_keys,
                                &Allowance::waits,        &Allowance::streams,
                                &Allowance::rate,         &Allowance::locks,
                                &Allowance::lock_bytes,   &Allowance::lock_delays,
                                &Allowance::clients,      &Allowance::tokens,
                                &Allowance::registrations};
    static_assert(fields_of<Allowance> == limits.size());
    Allowance effective = own;
    for (const auto limit : limits) {
        if (own.*limit != 0) continue;
        for (const auto& policy : policies)
            effective.*limit = std::max(effective.*limit, policy->allowance.*limit);
    }
    return effective;
}

}  // namespace

Verbs verbs_of(Realm realm) {
    switch (realm) {
        case Realm::config:
            return verb::read | verb::write | verb::quota | verb::schema | verb::history |
                   verb::backup;
        case Realm::locks:
            return verb::read | verb::acquire | verb::break_lock;
        case Realm::members:
            break;
    }
    return verb::read | verb::write;
}

Rights::Rights(Ptr<Identity> identity, std::vector<Ptr<Policy>> policies)
    : identity_(std::move(identity)),
      policies_(std::move(policies)),
      is_operator_(std::ranges::any_of(policies_, &Policy::is_operator)),
      allowance_(effective_allowance(identity_->allowance, policies_)) {
    for (auto& policy : policies_) policy = expand_templates(std::move(policy), identity_->name);
}

template <class Predicate>
std::optional<Rights::Grant> Rights::find(Predicate matches) const {
    for (const auto& policy : policies_) {
        if (policy->is_operator) return Grant{policy.get(), nullptr};
        const auto rule = std::ranges::find_if(policy->rules, matches);
        if (rule != policy->rules.end()) return Grant{policy.get(), &*rule};
    }
    return std::nullopt;
}

Revision Rights::revision() const {
    Revision latest = identity_->revision;
    for (const auto& policy : policies_) latest = std::max(latest, policy->revision);
    return latest;
}

bool Rights::has_everything() const {
    for (const Realm realm : {Realm::config, Realm::locks, Realm::members}) {
        for (unsigned bit = 1; bit <= verb::backup; bit *= 2) {
            const auto verbs = static_cast<Verbs>(bit & verbs_of(realm));
            if (verbs != 0 && !allows_all(realm, verbs, {})) return false;
        }
    }
    return true;
}

std::optional<Rights::Grant> Rights::grant_of(const Permission& permission) const {
    return find([&](const Rule& rule) { return grants(rule, view_of(permission)); });
}

bool Rights::has(const PermissionView& permission) const {
    if (permission.kind == Permission::Kind::joining && id() == invited_id) return true;
    return find([&](const Rule& rule) { return grants(rule, permission); }).has_value();
}

bool Rights::allows(const Permission& permission) const { return has(view_of(permission)); }

bool Rights::allows(Realm realm, Verbs verbs, std::string_view name) const {
    const auto matches = [&](const Rule& rule) {
        return has_verb(rule, realm, verbs) && covers(rule, name);
    };
    return find(matches).has_value();
}

bool Rights::allows_all(Realm realm, Verbs verbs, std::string_view prefix) const {
    const auto matches = [&](const Rule& rule) {
        return has_verb(rule, realm, verbs) && covers_all(rule, prefix);
    };
    return find(matches).has_value();
}

std::optional<Denied> Rights::denial(const PermissionView& permission,
                                     Revision history_floor) const {
    if ((permission.history_revision && *permission.history_revision >= history_floor) ||
        has(permission))
        return std::nullopt;
    return denial_for(permission);
}

std::optional<Denied> Rights::denial(std::span<const Permission> permissions,
                                     Revision history_floor) const {
    for (const Permission& permission : permissions) {
        if (auto denied = denial(view_of(permission), history_floor)) return denied;
    }
    return std::nullopt;
}

std::vector<NameRange> Rights::scope(Realm realm, Verbs verbs, std::string_view prefix) const {
    if (allows_all(realm, verbs, prefix)) return {{std::string(prefix), true}};
    std::vector<const Rule*> rules_below;
    for (const auto& policy : policies_) {
        for (const Rule& rule : policy->rules) {
            if (has_verb(rule, realm, verbs) && rule.name.starts_with(prefix)) {
                rules_below.push_back(&rule);
            }
        }
    }
    // After sorting, the names that a prefix covers directly follow it.
    std::ranges::sort(rules_below, {}, &Rule::name);
    std::vector<NameRange> ranges;
    const Rule* last = nullptr;
    for (const Rule* rule : rules_below) {
        if (last != nullptr && covers(*last, rule->name)) continue;
        ranges.push_back({rule->name, is_prefix_rule(*rule)});
        last = rule;
    }
    return ranges;
}

}  // namespace gavel::statemachine
