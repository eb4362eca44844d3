#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// These functions verify the signature of a JSON Web Token with OpenSSL (RFC 7515, 7518 and 8037).
// They know only asymmetric algorithms. Any thread may call them.
namespace gavel::tls {

enum class JwsKeyType : std::uint8_t { rsa, p256, p384, p521, ed25519, ed448 };

// The numbers of a public key, as bytes.
struct JwsKey {
    JwsKeyType type{};
    std::string first{};   // This is "n" of an RSA key, and "x" of any other.
    std::string second{};  // This is "e" of an RSA key, and "y" of an ECDSA key.
    bool operator==(const JwsKey&) const = default;
};

// Takes the parameters "kty" and "crv" of a key. Returns nothing if the type is not supported.
std::optional<JwsKeyType> jws_key_type(std::string_view family, std::string_view curve);

bool is_jws_algorithm(std::string_view algorithm);
bool is_jws_algorithm_for(std::string_view algorithm, JwsKeyType type);

// Returns why the key is invalid, too weak or too slow, as a phrase that can follow "the key".
std::optional<std::string> check_jws_key(const JwsKey& key);

// Returns false also if the algorithm is unknown or is not one for this key.
bool verify_jws(const JwsKey& key, std::string_view algorithm, std::string_view message,
                std::string_view signature);

}  // namespace gavel::tls
