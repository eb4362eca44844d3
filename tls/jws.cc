#include "tls/jws.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <memory>

#include "tls/owned.h"

namespace gavel::tls {
namespace {

constexpr int jws_rsa_bits_min = 2'048;
// These two bound the time of one verification.
constexpr int jws_rsa_bits_max = 8'192;
constexpr int jws_exponent_bits_max = 64;

struct JwsKeyKind {
    JwsKeyType type{};
    std::string_view family{};
    std::string_view curve{};
    const char* openssl_name{};
    std::size_t coordinate_bytes{};  // Only ECDSA has this.
};
// The order is that of JwsKeyType.
constexpr std::array<JwsKeyKind, 6> jws_key_kinds{
    {{JwsKeyType::rsa, "RSA", "", "RSA"},
     {JwsKeyType::p256, "EC", "P-256", "EC", 32},
     {JwsKeyType::p384, "EC", "P-384", "EC", 48},
     {JwsKeyType::p521, "EC", "P-521", "EC", 66},
     {JwsKeyType::ed25519, "OKP", "Ed25519", "ED25519"},
     {JwsKeyType::ed448, "OKP", "Ed448", "ED448"}}};

struct JwsAlgorithm {
    std::string_view name{};
    JwsKeyType type{};
    const char* digest{};  // EdDSA has its own.
    bool uses_pss{};
};
constexpr std::array<JwsAlgorithm, 11> jws_algorithms{{{"RS256", JwsKeyType::rsa, "SHA256"},
                                                       {"RS384", JwsKeyType::rsa, "SHA384"},
                                                       {"RS512", JwsKeyType::rsa, "SHA512"},
                                                       {"PS256", JwsKeyType::rsa, "SHA256", true},
                                                       {"PS384", JwsKeyType::rsa, "SHA384", true},
                                                       {"PS512", JwsKeyType::rsa, "SHA512", true},
                                                       {"ES256", JwsKeyType::p256, "SHA256"},
                                                       {"ES384", JwsKeyType::p384, "SHA384"},
                                                       {"ES512", JwsKeyType::p521, "SHA512"},
                                                       {"EdDSA", JwsKeyType::ed25519},
                                                       {"EdDSA", JwsKeyType::ed448}}};

const JwsKeyKind& kind_of_jws_key(const JwsKey& key) {
    return jws_key_kinds.at(static_cast<std::size_t>(key.type));
}

const JwsAlgorithm* find_jws_algorithm(std::string_view name, JwsKeyType type) {
    for (const JwsAlgorithm& algorithm : jws_algorithms) {
        if (algorithm.name == name && algorithm.type == type) return &algorithm;
    }
    return nullptr;
}

const unsigned char* jws_bytes(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

auto jws_number(std::string_view bytes) {
    return owned(checked(BN_bin2bn(jws_bytes(bytes), static_cast<int>(bytes.size()), nullptr)),
                 BN_free);
}

// Returns null if OpenSSL rejects the key, for example because its point is not on the curve.
auto import_jws_key(const JwsKey& key) {
    const JwsKeyKind& kind = kind_of_jws_key(key);
    // The builder refers to these values until it has produced the parameters.
    const auto modulus = jws_number(key.first);
    const auto exponent = jws_number(key.second);
    const bool is_ecdsa = kind.coordinate_bytes != 0;
    const std::string point = is_ecdsa ? '\x04' + key.first + key.second : key.first;

    const auto builder = owned(checked(OSSL_PARAM_BLD_new()), OSSL_PARAM_BLD_free);
    if (key.type == JwsKeyType::rsa) {
        checked(OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()));
        checked(OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()));
    } else {
        checked(OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY,
                                                 point.data(), point.size()));
    }
    if (is_ecdsa) {
        checked(OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME,
                                                kind.curve.data(), kind.curve.size()));
    }
    const auto parameters = owned(checked(OSSL_PARAM_BLD_to_param(builder.get())), OSSL_PARAM_free);
    const auto context =
        owned(EVP_PKEY_CTX_new_from_name(nullptr, kind.openssl_name, nullptr), EVP_PKEY_CTX_free);
    EVP_PKEY* imported = nullptr;
    const bool is_imported =
        context != nullptr && EVP_PKEY_fromdata_init(context.get()) == 1 &&
        EVP_PKEY_fromdata(context.get(), &imported, EVP_PKEY_PUBLIC_KEY, parameters.get()) == 1;
    if (!is_imported) ERR_clear_error();
    return owned(is_imported ? imported : nullptr, EVP_PKEY_free);
}

std::optional<std::string> check_jws_rsa_numbers(const JwsKey& key) {
    const auto modulus = jws_number(key.first);
    const auto exponent = jws_number(key.second);
    const int bits = BN_num_bits(modulus.get());
    if (bits < jws_rsa_bits_min || bits > jws_rsa_bits_max) {
        return "has " + std::to_string(bits) + " bits, but an RSA key must have " +
               std::to_string(jws_rsa_bits_min) + " to " + std::to_string(jws_rsa_bits_max);
    }
    if (BN_is_odd(modulus.get()) == 0) return "has an invalid modulus";
    if (BN_is_odd(exponent.get()) == 0 || BN_is_one(exponent.get()) != 0 ||
        BN_num_bits(exponent.get()) > jws_exponent_bits_max) {
        return "has an invalid exponent";
    }
    return std::nullopt;
}

// A JWS has the two integers of an ECDSA signature side by side, but OpenSSL expects DER.
std::string ecdsa_signature_in_der(std::string_view signature) {
    const std::size_t half = signature.size() / 2;
    const auto parsed = owned(checked(ECDSA_SIG_new()), ECDSA_SIG_free);
    checked(ECDSA_SIG_set0(parsed.get(), jws_number(signature.substr(0, half)).release(),
                           jws_number(signature.substr(half)).release()));
    std::string der(static_cast<std::size_t>(i2d_ECDSA_SIG(parsed.get(), nullptr)), '\0');
    auto* into = reinterpret_cast<unsigned char*>(der.data());
    i2d_ECDSA_SIG(parsed.get(), &into);
    return der;
}

bool use_jws_pss(EVP_PKEY_CTX* context) {
    return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) == 1 &&
           EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) == 1;
}

}  // namespace

std::optional<JwsKeyType> jws_key_type(std::string_view family, std::string_view curve) {
    for (const JwsKeyKind& kind : jws_key_kinds) {
        if (kind.family == family && kind.curve == curve) return kind.type;
    }
    return std::nullopt;
}

bool is_jws_algorithm(std::string_view algorithm) {
    return std::ranges::count(jws_algorithms, algorithm, &JwsAlgorithm::name) > 0;
}

bool is_jws_algorithm_for(std::string_view algorithm, JwsKeyType type) {
    return find_jws_algorithm(algorithm, type) != nullptr;
}

std::optional<std::string> check_jws_key(const JwsKey& key) {
    if (key.type == JwsKeyType::rsa) {
        if (auto invalid = check_jws_rsa_numbers(key)) return invalid;
    }
    const std::size_t bytes = kind_of_jws_key(key).coordinate_bytes;
    if (bytes != 0 && (key.first.size() != bytes || key.second.size() != bytes))
        return "must have coordinates of " + std::to_string(bytes) + " bytes";
    if (import_jws_key(key) == nullptr) return "is not a valid public key";
    return std::nullopt;
}

bool verify_jws(const JwsKey& key, std::string_view algorithm, std::string_view message,
                std::string_view signature) {
    const JwsAlgorithm* chosen = find_jws_algorithm(algorithm, key.type);
    const std::size_t coordinate_bytes = kind_of_jws_key(key).coordinate_bytes;
    const bool is_ecdsa = coordinate_bytes != 0;
    if (chosen == nullptr || (is_ecdsa && signature.size() != 2 * coordinate_bytes)) return false;
    const auto imported = import_jws_key(key);
    if (imported == nullptr) return false;

    const std::string encoded =
        is_ecdsa ? ecdsa_signature_in_der(signature) : std::string(signature);
    const auto context = owned(checked(EVP_MD_CTX_new()), EVP_MD_CTX_free);
    EVP_PKEY_CTX* key_context = nullptr;
    const bool is_valid = EVP_DigestVerifyInit_ex(context.get(), &key_context, chosen->digest,
                                                  nullptr, nullptr, imported.get(), nullptr) == 1 &&
                          (!chosen->uses_pss || use_jws_pss(key_context)) &&
                          EVP_DigestVerify(context.get(), jws_bytes(encoded), encoded.size(),
                                           jws_bytes(message), message.size()) == 1;
    // An error that stays queued would be blamed on the next TLS connection of this thread.
    ERR_clear_error();
    return is_valid;
}

}  // namespace gavel::tls
