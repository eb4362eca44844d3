#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "api/names.h"

// A person's identity is named ISSUER:NAME. No other identity can have a colon in its name, so a
// JWT cannot select one of those, or a person of another issuer.
namespace gavel::api::signin {

// This leaves half of an identity's name for the person.
inline constexpr std::size_t granting_issuer_name_bytes_max = 30;

// Returns the identity for this value of the issuer's name claim. A value that is too long or has
// unusual characters is abbreviated and gets a hash, so that different values keep different names.
std::string person_name(std::string_view issuer, std::string_view value);

// Validates the name of any identity, including a person's.
std::optional<Unfit> check_identity_name(std::string_view name);

}  // namespace gavel::api::signin
