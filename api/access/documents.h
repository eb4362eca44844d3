#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "api/json/json.h"
#include "api/problem.h"
#include "api/request_input.h"
#include "base/result.h"
#include "statemachine/access/access_state.h"
#include "statemachine/access/records.h"
#include "statemachine/access/rights.h"
#include "statemachine/levels.h"
#include "statemachine/views.h"

// These functions convert policies and identities to and from JSON, with their limits. The parsers
// accept what the writers produce.
namespace gavel::api {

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

// Validates the name of an identity or a policy.
std::optional<Unfit> check_access_name(std::string_view name);

// In a rule, this stands for the empty name of statemachine::Rule, which covers everything.
inline constexpr std::string_view all_names = "*";

// Omits the fields that cannot be set, so that a client can send back a document that it has read.
Result<JsonFields, Problem> parse_writable_fields(const std::string& name, std::string_view body);
// These two return the document with the given fields replaced.
Result<statemachine::Policy, Problem> with_fields(statemachine::Policy policy,
                                                  const JsonFields& fields,
                                                  statemachine::FormatLevel level);
Result<statemachine::Identity, Problem> with_fields(statemachine::Identity identity,
                                                    const JsonFields& fields,
                                                    statemachine::FormatLevel level);

// Writes an object with the limits that are set.
void write_allowance(JsonWriter& json, const statemachine::Allowance& allowance);
void write_rule(JsonWriter& json, const statemachine::Rule& rule);
void write_document(JsonWriter& json, const statemachine::Policy& policy);
void write_document(JsonWriter& json, const Services& services, const IdentityAccount& account);

// The functions below refuse names that are valid but almost certainly mistakes, such as "app/ " or
// "app/+/db", because they would silently grant nothing. Earlier versions stored such names, so a
// document may keep the ones that its stored version has.

// Returns an empty text unless the name has outer blanks or quotes.
std::string_view quoting_mistake(std::string_view name);

std::optional<Problem> reject_mistaken_names(const statemachine::Policy& policy,
                                             const statemachine::AccessState& stored);
std::optional<Problem> reject_mistaken_names(const statemachine::Identity& identity,
                                             const statemachine::AccessState& stored);

}  // namespace gavel::api
