#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "api/json/json.h"
#include "statemachine/access/rights.h"
#include "statemachine/views.h"

// These functions give the limits of identities their public names, and report the use of them.
namespace gavel::api {

// Parses the `limits` object of a policy or an identity.
std::optional<Problem> parse_allowance(const JsonField& field, statemachine::Allowance& allowance);
// Writes an object with the limits that are set.
void write_allowance(JsonWriter& json, const statemachine::Allowance& allowance);

// An identity's rights and its use of the replicated resources, copied from one state.
struct IdentityAccount {
    statemachine::Ptr<statemachine::Rights> rights{};
    statemachine::IdentityUsage usage{};
};
// Runs on the core thread. The rights must not be null.
IdentityAccount account_of(const statemachine::Machine& state,
                           statemachine::Ptr<statemachine::Rights> rights);

struct ResourceUse {
    std::string_view resource{};
    std::uint64_t limit{};                // This is 0 if no limit is set.
    std::optional<std::uint64_t> used{};  // A rate has no current use.
};
// Lists every limit. The use of streams and registrations is that on this member.
std::vector<ResourceUse> resource_uses(const Services& services, const IdentityAccount& account);

// Writes the fields `effective_limits` and `usage`.
void write_account(JsonWriter& json, const Services& services, const IdentityAccount& account);

}  // namespace gavel::api
