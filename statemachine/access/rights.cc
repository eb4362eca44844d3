#include "statemachine/access/rights.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/exhaustive.h"

namespace gavel::statemachine {
namespace {

bool is_prefix_rule(const Rule& rule) { return rule.name.empty() || rule.name.ends_with('/'); }

bool has_verb(const Rule& rule, Realm realm, Verbs verbs) {
    return rule.realm == realm && (rule.verbs & verbs) != 0;
}

// Says how the name of a rule relates to a text.
enum class Overlap : std::uint8_t { none, equal, rule_is_shorter, rule_is_longer };

// Substitutes the identity while comparing, so that a template takes no memory for each identity.
Overlap overlap_of(const Rule& rule, std::string_view identity, std::string_view text) {
    for (std::string_view rest = rule.name; !rest.empty();) {
        const auto at = rule.is_template ? rest.find(identity_placeholder) : rest.size();
        const std::string_view piece = at == 0 ? identity : rest.substr(0, at);
        rest.remove_prefix(at == 0 ? identity_placeholder.size() : piece.size());
        if (!text.starts_with(piece))
            return piece.starts_with(text) ? Overlap::rule_is_longer : Overlap::none;
        text.remove_prefix(piece.size());
    }
    return text.empty() ? Overlap::equal : Overlap::rule_is_shorter;
}

bool covers(const Rule& rule, std::string_view identity, const PermissionView& permission) {
    switch (overlap_of(rule, identity, permission.name)) {
        case Overlap::equal:
            return is_prefix_rule(rule) || permission.kind != Permission::Kind::prefix;
        case Overlap::rule_is_shorter:
            return is_prefix_rule(rule);
        case Overlap::rule_is_longer:
            return permission.kind == Permission::Kind::some;
        case Overlap::none:
            break;
    }
    return false;
}

PermissionView view_of(const Permission& permission) {
    return {permission.kind, permission.realm, permission.verbs, permission.name,
            permission.history_revision};
}

bool grants(const Rule& rule, std::string_view identity, const PermissionView& permission) {
    switch (permission.kind) {
        case Permission::Kind::name:
        case Permission::Kind::prefix:
        case Permission::Kind::some:
            return has_verb(rule, permission.realm, permission.verbs) &&
                   covers(rule, identity, permission);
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

void keep_grant_revisions(Policy& policy, const Policy* before) {
    for (Rule& rule : policy.rules) {
        rule.read_granted = 0;
        if (before == nullptr || !has_verb(rule, Realm::config, verb::read)) continue;
        const auto kind = is_prefix_rule(rule) ? Permission::Kind::prefix : Permission::Kind::name;
        for (const Rule& old : before->rules) {
            // A placeholder in the new rule is covered by a placeholder in the old one, but not by
            // the same text as a literal name.
            const bool is_comparable =
                old.is_template == rule.is_template || !old.name.contains('$');
            if (!is_comparable ||
                !grants(old, identity_placeholder, {kind, Realm::config, verb::read, rule.name}))
                continue;
            rule.read_granted = std::min(policy.granted_at(rule), before->granted_at(old));
        }
    }
}

void keep_grant_revisions(Identity& identity, const Identity* before) {
    identity.assigned.clear();
    if (before == nullptr) return;
    for (const std::string& policy : identity.policies) {
        const auto at = static_cast<std::size_t>(std::ranges::find(before->policies, policy) -
                                                 before->policies.begin());
        identity.assigned.push_back(at < before->policies.size() ? before->assigned_at(at)
                                                                 : identity.revision);
    }
}

Rights::Rights(Ptr<Identity> identity, std::vector<Ptr<Policy>> policies)
    : identity_(std::move(identity)),
      policies_(std::move(policies)),
      is_operator_(std::ranges::any_of(policies_, &Policy::is_operator)),
      allowance_(effective_allowance(identity_->allowance, policies_)) {}

Rule Rights::expand(Rule rule) const {
    if (!std::exchange(rule.is_template, false)) return rule;
    const std::string& name = identity_->name;
    for (auto at = rule.name.find(identity_placeholder); at != std::string::npos;
         at = rule.name.find(identity_placeholder, at + name.size())) {
        rule.name.replace(at, identity_placeholder.size(), name);
    }
    return rule;
}

std::optional<Rights::Grant> Rights::find(const PermissionView& permission) const {
    const auto matches = [&](const Rule& rule) {
        return grants(rule, identity_->name, permission);
    };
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

Revision Rights::readable_from(std::string_view name, bool is_prefix) const {
    const auto kind = is_prefix ? Permission::Kind::prefix : Permission::Kind::name;
    if (has({kind, Realm::config, verb::history, name})) return 0;
    Revision oldest = std::numeric_limits<Revision>::max();
    for (std::size_t at = 0; at < policies_.size(); ++at) {
        const Policy& policy = *policies_[at];
        for (const Rule& rule : policy.rules) {
            if (!grants(rule, identity_->name, {kind, Realm::config, verb::read, name})) continue;
            oldest =
                std::min(oldest, std::max(policy.granted_at(rule), identity_->assigned_at(at)));
        }
    }
    return oldest;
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
    return find(view_of(permission));
}

bool Rights::has(const PermissionView& permission) const {
    if (permission.kind == Permission::Kind::joining && id() == invited_id) return true;
    return find(permission).has_value();
}

bool Rights::allows(const Permission& permission) const { return has(view_of(permission)); }

bool Rights::allows(Realm realm, Verbs verbs, std::string_view name) const {
    return has({Permission::Kind::name, realm, verbs, name});
}

bool Rights::allows_all(Realm realm, Verbs verbs, std::string_view prefix) const {
    return has({Permission::Kind::prefix, realm, verbs, prefix});
}

std::optional<Denied> Rights::denial(const PermissionView& permission) const {
    if (has(permission)) return std::nullopt;
    const bool is_prefix = permission.kind == Permission::Kind::prefix;
    const auto& revision = permission.history_revision;
    if (revision && *revision >= readable_from(permission.name, is_prefix)) return std::nullopt;
    return denial_for(permission);
}

std::optional<Denied> Rights::denial(std::span<const Permission> permissions) const {
    for (const Permission& permission : permissions) {
        if (auto denied = denial(view_of(permission))) return denied;
    }
    return std::nullopt;
}

std::vector<NameRange> Rights::scope(Realm realm, Verbs verbs, std::string_view prefix) const {
    if (allows_all(realm, verbs, prefix)) return {{std::string(prefix), true}};
    std::vector<NameRange> below;
    for (const auto& policy : policies_) {
        for (const Rule& rule : policy->rules) {
            if (grants(rule, identity_->name, {Permission::Kind::some, realm, verbs, prefix}))
                below.push_back({expand(rule).name, is_prefix_rule(rule)});
        }
    }
    // After sorting, the names that a prefix covers directly follow it.
    std::ranges::sort(below, {}, &NameRange::text);
    std::vector<NameRange> ranges;
    for (NameRange& range : below) {
        const bool is_covered =
            !ranges.empty() && (ranges.back().is_prefix ? range.text.starts_with(ranges.back().text)
                                                        : range.text == ranges.back().text);
        if (!is_covered) ranges.push_back(std::move(range));
    }
    return ranges;
}

}  // namespace gavel::statemachine
