#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/access/records.h"
#include "statemachine/outcomes.h"

// These functions map realms and verbs to the names that the HTTP API uses.
namespace gavel::api {

std::string_view realm_name(statemachine::Realm realm);
std::optional<statemachine::Realm> parse_realm(std::string_view name);
std::vector<std::string_view> verb_names_of(statemachine::Verbs verbs);
// Returns 0 for an unknown name.
statemachine::Verbs parse_verb(std::string_view name);
// Returns a text such as "read, write or quota".
std::string describe_verbs(statemachine::Verbs verbs);

// Returns a text such as "write on config 'app/x'" for a denial that names a missing right.
std::string describe_missing_right(const statemachine::Denied& denied);

}  // namespace gavel::api
