#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "api/names.h"
#include "base/result.h"
#include "tls/jws.h"

// These functions read the public keys of an issuer from a JWK Set (RFC 7517).
namespace gavel::api::signin {

inline constexpr std::size_t keys_per_issuer_max = 64;

struct IssuerKey {
    std::string id{};         // If this is empty, the key is tried for every key ID.
    std::string algorithm{};  // If this is empty, the key's type decides.
    tls::JwsKey key{};
};

// Validates an operator's JWK Set, and returns the text to store. That omits the keys for other
// uses or algorithms, and the parameters that verification does not need. An error never shows the
// content of a key.
Result<std::string, Unfit> normalise_key_set(std::string_view json);

// Reads a text that normalise_key_set() has returned.
std::vector<IssuerKey> read_key_set(std::string_view stored);

}  // namespace gavel::api::signin
