#include "tls/key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>

#include "tls/der.h"
#include "tls/owned.h"
#include "tls/pem.h"

namespace gavel::tls {
namespace {

// A key with a corrupt private part still matches its certificate, but its signatures are invalid.
bool can_sign(EVP_PKEY* key) {
    const auto context = owned(EVP_PKEY_CTX_new(key, nullptr), EVP_PKEY_CTX_free);
    return context && EVP_PKEY_can_sign(key) == 1 && EVP_PKEY_pairwise_check(context.get()) == 1;
}

}  // namespace

Key::Key(EVP_PKEY* adopted) : key_(adopted, EVP_PKEY_free) {}

Key Key::generate() { return Key(checked(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"))); }

Result<Key, ConfigError> Key::read(std::string_view pem) {
    auto blocks = read_pem(pem);
    if (!blocks) return blocks.error();
    std::erase_if(*blocks, [](const PemBlock& block) { return !block.is_key(); });
    if (blocks->empty()) return ConfigError{"contains no PEM private key"};
    if (blocks->size() > 1) return ConfigError{"contains more than one private key"};
    const PemBlock& block = blocks->front();
    if (block.is_encrypted) {
        return ConfigError{
            "contains a key with a passphrase; remove the passphrase with openssl pkey"};
    }
    const Key key(from_der(block.der, d2i_AutoPrivateKey, EVP_PKEY_free));
    if (key.native() == nullptr || !can_sign(key.native())) {
        return ConfigError{"has a key at line " + std::to_string(block.line) +
                           " that is corrupt or unsuitable for TLS"};
    }
    return key;
}

bool Key::suits_tls() const {
    const auto is_of_kind = [this](const char* kind) { return EVP_PKEY_is_a(native(), kind) == 1; };
    if (std::ranges::any_of(std::array{"RSA", "RSA-PSS", "ED25519", "ED448"}, is_of_kind))
        return true;
    std::array<char, 64> name{};
    if (EVP_PKEY_get_group_name(native(), name.data(), name.size(), nullptr) != 1) return false;
    // Clients reject a curve that is given by explicit parameters.
    int has_explicit_parameters = 0;
    EVP_PKEY_get_int_param(native(), OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS,
                           &has_explicit_parameters);
    const std::string_view curve(has_explicit_parameters == 0 ? name.data() : "");
    return curve == "prime256v1" || curve == "secp384r1" || curve == "secp521r1";
}

std::string Key::pem() const {
    const auto pkcs8 = owned(checked(EVP_PKEY2PKCS8(native())), PKCS8_PRIV_KEY_INFO_free);
    return write_pem("PRIVATE KEY", to_der(pkcs8.get(), i2d_PKCS8_PRIV_KEY_INFO));
}

}  // namespace gavel::tls
