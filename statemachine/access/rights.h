#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/access/records.h"
#include "statemachine/outcomes.h"

namespace gavel::statemachine {

// One name, or all names that begin with a text.
struct NameRange {
    std::string text{};
    bool is_prefix{};
    auto operator<=>(const NameRange&) const = default;
};

// One thing that a request must be allowed.
struct Need {
    enum class Kind : std::uint8_t {
        operators,
        name,
        prefix,    // Every name that begins with it.
        some,      // At least one such name.
        sessions,  // Anything that a session is good for.
        joining    // To change the members, or an invitation.
    };
    Kind kind{};
    Realm realm{};
    Verbs verbs{};  // Any one of them will do.
    std::string name{};
    // Set: it is needed only if watches can no longer resume from that revision.
    std::optional<Revision> to_reach{};
};
using Needs = std::vector<Need>;

// The same, with a name that lives elsewhere.
struct NeedView {
    Need::Kind kind{};
    Realm realm{};
    Verbs verbs{};
    std::string_view name{};
    std::optional<Revision> to_reach{};
};

// The verbs that a rule of that realm may have.
Verbs verbs_of(Realm realm);

// What one identity may do. Immutable; the book makes another one when that changes.
class Rights {
public:
    Rights(Ptr<Identity> identity, std::vector<Ptr<Policy>> policies);

    const Identity& identity() const { return *identity_; }
    IdentityId id() const { return identity_->id; }
    bool is_operator() const { return is_operator_; }
    // Every verb on every name, as before access control.
    bool has_everything() const;
    Revision revision() const;  // Of the latest change of the identity or of one of its policies.

    struct Grant {
        const Policy* policy{};
        const Rule* rule{};  // Null: the policy is an operator's.
    };
    // None: no rule allows it.
    std::optional<Grant> grant_of(const Need& need) const;
    bool allows(const Need& need) const;
    bool allows(Realm realm, Verbs verbs, std::string_view name) const;
    bool allows_all(Realm realm, Verbs verbs, std::string_view prefix) const;
    std::optional<Denied> denial(const NeedView& need, Revision history_floor) const;
    // The first need that is not met. Watches can resume from `history_floor`.
    std::optional<Denied> denial(std::span<const Need> needs, Revision history_floor) const;

    // The part of all names with the prefix that has one of the verbs: in order, none twice.
    std::vector<NameRange> scope(Realm realm, Verbs verbs, std::string_view prefix) const;

private:
    bool has(const NeedView& need) const;
    template <class Fits>
    std::optional<Grant> find(Fits fits) const;

    Ptr<Identity> identity_;
    std::vector<Ptr<Policy>> policies_;
    bool is_operator_;
};

}  // namespace gavel::statemachine
