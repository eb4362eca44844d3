#include "statemachine/access/rights.h"

#include <algorithm>
#include <utility>

namespace gavel::statemachine {
namespace {

bool names_a_prefix(const Rule& rule) { return rule.name.empty() || rule.name.ends_with('/'); }

bool has_verb(const Rule& rule, Realm realm, Verbs verbs) {
    return rule.realm == realm && (rule.verbs & verbs) != 0;
}

bool covers_all(const Rule& rule, std::string_view prefix) {
    return names_a_prefix(rule) && prefix.starts_with(rule.name);
}

bool covers(const Rule& rule, std::string_view name) {
    return covers_all(rule, name) || rule.name == name;
}

NeedView view_of(const Need& need) {
    return {need.kind, need.realm, need.verbs, need.name, need.to_reach};
}

bool meets(const Rule& rule, const NeedView& need) {
    const bool has_it = has_verb(rule, need.realm, need.verbs);
    switch (need.kind) {
        case Need::Kind::name:
            return has_it && covers(rule, need.name);
        case Need::Kind::prefix:
            return has_it && covers_all(rule, need.name);
        case Need::Kind::some:
            return has_it && (covers_all(rule, need.name) || rule.name.starts_with(need.name));
        case Need::Kind::sessions:
            return has_verb(rule, Realm::locks, verb::acquire) ||
                   has_verb(rule, Realm::config, verb::write);
        case Need::Kind::joining:
            return has_verb(rule, Realm::members, verb::write);
        case Need::Kind::operators:
            break;
    }
    return false;
}

Denied lack_of(const NeedView& need) {
    using Why = Denied::Why;
    if (need.kind == Need::Kind::operators) return {.why = Why::not_operator};
    if (need.kind == Need::Kind::sessions) return {.why = Why::no_sessions};
    if (need.kind == Need::Kind::joining) {
        return {.why = Why::no_right, .realm = Realm::members, .verbs = verb::write};
    }
    return {.why = Why::no_right,
            .realm = need.realm,
            .verbs = need.verbs,
            .name = std::string(need.name),
            .is_prefix = need.kind != Need::Kind::name};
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
      is_operator_(std::ranges::any_of(policies_, &Policy::is_operator)) {}

template <class Fits>
std::optional<Rights::Grant> Rights::find(Fits fits) const {
    for (const auto& policy : policies_) {
        if (policy->is_operator) return Grant{policy.get(), nullptr};
        const auto rule = std::ranges::find_if(policy->rules, fits);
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
        for (unsigned one = 1; one <= verb::backup; one *= 2) {
            const auto verbs = static_cast<Verbs>(one & verbs_of(realm));
            if (verbs != 0 && !allows_all(realm, verbs, {})) return false;
        }
    }
    return true;
}

std::optional<Rights::Grant> Rights::grant_of(const Need& need) const {
    return find([&](const Rule& rule) { return meets(rule, view_of(need)); });
}

bool Rights::has(const NeedView& need) const {
    if (need.kind == Need::Kind::joining && id() == invited_id) return true;
    return find([&](const Rule& rule) { return meets(rule, need); }).has_value();
}

bool Rights::allows(const Need& need) const { return has(view_of(need)); }

bool Rights::allows(Realm realm, Verbs verbs, std::string_view name) const {
    const auto fits = [&](const Rule& rule) {
        return has_verb(rule, realm, verbs) && covers(rule, name);
    };
    return find(fits).has_value();
}

bool Rights::allows_all(Realm realm, Verbs verbs, std::string_view prefix) const {
    const auto fits = [&](const Rule& rule) {
        return has_verb(rule, realm, verbs) && covers_all(rule, prefix);
    };
    return find(fits).has_value();
}

std::optional<Denied> Rights::denial(const NeedView& need, Revision history_floor) const {
    if ((need.to_reach && *need.to_reach >= history_floor) || has(need)) return std::nullopt;
    return lack_of(need);
}

std::optional<Denied> Rights::denial(std::span<const Need> needs, Revision history_floor) const {
    for (const Need& need : needs) {
        if (auto denied = denial(view_of(need), history_floor)) return denied;
    }
    return std::nullopt;
}

std::vector<NameRange> Rights::scope(Realm realm, Verbs verbs, std::string_view prefix) const {
    if (allows_all(realm, verbs, prefix)) return {{std::string(prefix), true}};
    std::vector<const Rule*> below;
    for (const auto& policy : policies_) {
        for (const Rule& rule : policy->rules) {
            if (has_verb(rule, realm, verbs) && rule.name.starts_with(prefix)) {
                below.push_back(&rule);
            }
        }
    }
    // What a prefix covers then stands right behind it.
    std::ranges::sort(below, {}, &Rule::name);
    std::vector<NameRange> ranges;
    const Rule* last = nullptr;
    for (const Rule* rule : below) {
        if (last != nullptr && covers(*last, rule->name)) continue;
        ranges.push_back({rule->name, names_a_prefix(*rule)});
        last = rule;
    }
    return ranges;
}

}  // namespace gavel::statemachine
