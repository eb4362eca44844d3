#pragma once

#include <optional>
#include <string>

#include "api/names.h"
#include "api/signin/json_fields.h"
#include "statemachine/access/records.h"

// These functions apply the rules that map the claims of a JWT to an identity.
namespace gavel::api::signin {

std::optional<Unfit> check_claim_rule(const statemachine::ClaimRule& rule);

bool takes_identity_from_claim(const statemachine::ClaimRule& rule);

// Returns the identity's name if the claims match the rule and include all that the name refers to.
// A name that was taken from a claim may be invalid.
std::optional<std::string> apply_claim_rule(const statemachine::ClaimRule& rule,
                                            const JsonFields& claims);

}  // namespace gavel::api::signin
