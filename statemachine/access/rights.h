#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/access/records.h"
#include "statemachine/outcomes.h"

namespace gavel::statemachine {

// Selects one name, or all names with a prefix.
struct NameRange {
    std::string text{};
    bool is_prefix{};
    auto operator<=>(const NameRange&) const = default;
};

// Describes one permission that a request requires.
struct Permission {
    enum class Kind : std::uint8_t {
        operators,
        name,
        prefix,    // Requires the verb on every name with this prefix.
        some,      // Requires the verb on at least one name with this prefix.
        sessions,  // Requires any verb for which a session is useful.
        joining    // Requires the right to change the members, or an invitation.
    };
    Kind kind{};
    Realm realm{};
    Verbs verbs{};  // Any one of these verbs is sufficient.
    std::string name{};
    // If this is set, the permission is required only for a revision before readable_from().
    std::optional<Revision> history_revision{};
};
using Permissions = std::vector<Permission>;

// Returns the permission to read a key, or all keys with a prefix, as they were at a revision.
inline Permission history_permission(std::string name, Permission::Kind kind, Revision revision) {
    return {kind, Realm::config, verb::history, std::move(name), revision};
}

// A PermissionView is a Permission that does not own its name.
struct PermissionView {
    Permission::Kind kind{};
    Realm realm{};
    Verbs verbs{};
    std::string_view name{};
    std::optional<Revision> history_revision{};
};

// Returns the verbs that a rule of this realm may have.
Verbs verbs_of(Realm realm);

// In the name of a rule with Rule::is_template, this stands for the identity's name.
inline constexpr std::string_view identity_placeholder = "${identity}";

// These record in a new version which of its grants `before` has already had, so that a change
// takes no history away from those who could read it. `before` is null for a creation.
void keep_grant_revisions(Policy& policy, const Policy* before);
void keep_grant_revisions(Identity& identity, const Identity* before);

// Holds what one identity may do. It is immutable, so any thread may use it. A change of the
// identity or its policies creates a new object.
class Rights {
public:
    Rights(Ptr<Identity> identity, std::vector<Ptr<Policy>> policies);

    const Identity& identity() const { return *identity_; }
    IdentityId id() const { return identity_->id; }
    // Returns the limits in effect. Each is the identity's own if it has one, and otherwise the
    // highest that one of its policies sets.
    const Allowance& allowance() const { return allowance_; }
    bool is_operator() const { return is_operator_; }
    // Returns whether every verb is allowed on every name, as it is without access control.
    bool has_everything() const;
    // Returns the revision of the latest change to the identity or one of its policies.
    Revision revision() const;

    struct Grant {
        const Policy* policy{};
        const Rule* rule{};  // This is null for an operator's policy. It may be a template.
    };
    // Returns nothing if no rule grants the permission.
    std::optional<Grant> grant_of(const Permission& permission) const;
    bool allows(const Permission& permission) const;
    bool allows(Realm realm, Verbs verbs, std::string_view name) const;
    bool allows_all(Realm realm, Verbs verbs, std::string_view prefix) const;
    std::optional<Denied> denial(const PermissionView& permission) const;
    // Reports the first missing permission.
    std::optional<Denied> denial(std::span<const Permission> permissions) const;
    // Returns the oldest revision at which the identity may see a key, or all keys with a prefix.
    // That is 0 with the verb `history`, and otherwise the revision that granted `read`.
    Revision readable_from(std::string_view name, bool is_prefix) const;

    // Returns the ranges under `prefix` in which one of the verbs is allowed. They are sorted and
    // do not overlap.
    std::vector<NameRange> scope(Realm realm, Verbs verbs, std::string_view prefix) const;

    // Returns the rule with the identity's name in place of each placeholder.
    Rule expand(Rule rule) const;

private:
    bool has(const PermissionView& permission) const;
    std::optional<Grant> find(const PermissionView& permission) const;

    Ptr<Identity> identity_;
    std::vector<Ptr<Policy>> policies_;  // All identities with a policy share it.
    bool is_operator_;
    Allowance allowance_;
};

}  // namespace gavel::statemachine
