#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/access/identity_limits.h"
#include "api/json/json.h"
#include "api/problem.h"
#include "base/result.h"
#include "statemachine/access/records.h"

// These functions convert policies and identities to and from JSON. The parsers accept what the
// writers produce.
namespace gavel::api {

// Validates the name of an identity or a policy.
std::optional<Unfit> check_access_name(std::string_view name);

Result<statemachine::Policy, Problem> parse_policy(const std::string& name, std::string_view body);
Result<statemachine::Identity, Problem> parse_identity(const std::string& name,
                                                       std::string_view body);

void write_rule(JsonWriter& json, const statemachine::Rule& rule);
void write_document(JsonWriter& json, const statemachine::Policy& policy);
void write_document(JsonWriter& json, const Services& services, const IdentityAccount& account);

}  // namespace gavel::api
