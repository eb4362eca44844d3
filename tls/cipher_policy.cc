#include "tls/cipher_policy.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "tls/owned.h"

namespace gavel::tls {
namespace {

// Both lists are in order of preference.
constexpr std::array<std::string_view, 6> tls_1_2_ciphers{
    "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-RSA-AES256-GCM-SHA384",
    "ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-RSA-AES128-GCM-SHA256",
    "ECDHE-ECDSA-CHACHA20-POLY1305", "ECDHE-RSA-CHACHA20-POLY1305"};
constexpr std::array<std::string_view, 3> tls_1_3_ciphers{
    "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"};

// A bound of 0 means that the system sets none.
bool allows_version(SSL_CTX* context, long version, std::uint64_t disabling_option) {
    const long highest = SSL_CTX_get_max_proto_version(context);
    return SSL_CTX_get_min_proto_version(context) <= version &&
           (highest == 0 || version <= highest) &&
           (SSL_CTX_get_options(context) & disabling_option) == 0;
}

bool allows_cipher(const SSL_CTX* context, std::string_view name) {
    const auto* ciphers = SSL_CTX_get_ciphers(context);
    for (int at = 0; at < sk_SSL_CIPHER_num(ciphers); ++at) {
        if (name == SSL_CIPHER_get_name(sk_SSL_CIPHER_value(ciphers, at))) return true;
    }
    return false;
}

// Returns the ciphers among `wanted` that the context allows, in OpenSSL's list format.
std::string allowed_ciphers(const SSL_CTX* context, std::span<const std::string_view> wanted) {
    std::string list;
    for (const std::string_view name : wanted) {
        if (allows_cipher(context, name)) list.append(list.empty() ? "" : ":").append(name);
    }
    return list;
}

}  // namespace

std::optional<ConfigError> narrow_system_policy(SSL_CTX* context, Party other) {
    const std::string for_1_2 = allowed_ciphers(context, tls_1_2_ciphers);
    const std::string for_1_3 = allowed_ciphers(context, tls_1_3_ciphers);
    const bool uses_1_2 = other != Party::member && !for_1_2.empty() &&
                          allows_version(context, TLS1_2_VERSION, SSL_OP_NO_TLSv1_2);
    const bool uses_1_3 =
        !for_1_3.empty() && allows_version(context, TLS1_3_VERSION, SSL_OP_NO_TLSv1_3);
    if (!uses_1_2 && !uses_1_3) {
        return ConfigError{
            std::string("the system's OpenSSL configuration (openssl.cnf or OPENSSL_CONF) allows "
                        "no cipher that Gavel can use; allow AES-GCM or ChaCha20-Poly1305 in ") +
            (other == Party::member ? "TLS 1.3, which members use with each other"
                                    : "TLS 1.3, or with ECDHE in TLS 1.2")};
    }
    checked(SSL_CTX_set_min_proto_version(context, uses_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION));
    checked(SSL_CTX_set_max_proto_version(context, uses_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION));
    if (uses_1_2) checked(SSL_CTX_set_cipher_list(context, for_1_2.c_str()));
    if (uses_1_3) checked(SSL_CTX_set_ciphersuites(context, for_1_3.c_str()));
    SSL_CTX_set_security_level(context,
                               std::max(security_level, SSL_CTX_get_security_level(context)));
    return std::nullopt;
}

}  // namespace gavel::tls
