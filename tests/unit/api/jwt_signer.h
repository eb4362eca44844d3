#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>

struct evp_pkey_st;

namespace gavel::api::testing {

// A new private key that signs JWTs.
class JwtSigner {
public:
    // The type is "RSA", "P-256", "P-384", "P-521", "Ed25519" or "Ed448".
    explicit JwtSigner(std::string type, std::size_t rsa_bits = 2'048);

    // Returns the public key. `more` adds or replaces parameters.
    nlohmann::json jwk(const nlohmann::json& more = nlohmann::json::object()) const;
    // Signs the two texts with the algorithm, whatever the header says.
    std::string sign(const std::string& algorithm, const std::string& header,
                     const std::string& claims) const;

private:
    std::string type_;
    std::shared_ptr<evp_pkey_st> key_;
};

}  // namespace gavel::api::testing
