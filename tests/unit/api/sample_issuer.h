#pragma once

#include <string>

// An issuer of JWTs with a fixed Ed25519 key.
namespace gavel::api::testing {

// Returns the issuer's document, with a rule that maps every subject to the identity.
std::string issuer_body(const std::string& identity);
// Returns the body of a sign-in with a valid JWT for the subject.
std::string sign_in_body(const std::string& subject);

}  // namespace gavel::api::testing
