#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/names.h"
#include "api/problem.h"
#include "api/signin/key_set.h"
#include "statemachine/access/access_state.h"
#include "statemachine/access/records.h"

// These functions convert an issuer to and from JSON, and apply its rules, which map the claims of
// a JWT to an identity. They also find the settings that are well-formed, but admit strangers or
// can never admit anyone.
namespace gavel::api::signin {

// The keys are empty if the body has only `keys_url`. `ignored_keys` receives KeySet::ignored.
Result<statemachine::Issuer, Problem> parse_issuer(
    const std::string& name, std::string_view body,
    std::vector<std::string>* ignored_keys = nullptr);
// The parser accepts what this writes.
void write_document(JsonWriter& json, const statemachine::Issuer& issuer);

bool matches_wildcards(std::string_view pattern, std::string_view text);

std::optional<Unfit> check_claim_rule(const statemachine::ClaimRule& rule);

bool takes_identity_from_claim(const statemachine::ClaimRule& rule);

// Returns the identity's name if the claims match the rule and include all that the name refers to.
// A name that was taken from a claim may be invalid.
std::optional<std::string> apply_claim_rule(const statemachine::ClaimRule& rule,
                                            const JsonFields& claims);

// Returns the positions of the issuer's grants that the claims match.
std::vector<std::uint64_t> matching_grants(const statemachine::Issuer& issuer,
                                           const JsonFields& claims);
// Returns the person's identity, unless its claim is missing or is an unverified e-mail address.
std::optional<std::string> name_from_claims(const statemachine::Issuer& issuer,
                                            const JsonFields& claims);

// Returns whether every user of a public platform, such as GitHub, can get a JWT that matches.
bool admits_strangers(std::string_view issuer, const statemachine::ClaimRule& rule);

// The issuer may keep the mistakes of its stored version, except for rules that admit strangers.
std::optional<Problem> reject_mistaken_issuer(const statemachine::Issuer& issuer,
                                              const statemachine::AccessState& stored);

}  // namespace gavel::api::signin
