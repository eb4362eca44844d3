#include "tests/unit/api/jwt_signer.h"

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <utility>

#include "base/base64.h"
#include "tls/owned.h"

namespace gavel::api::testing {
namespace {

unsigned char* signer_bytes(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
}

std::string padded_number(const BIGNUM* number, int size) {
    std::string bytes(static_cast<std::size_t>(size), '\0');
    BN_bn2binpad(number, signer_bytes(bytes), size);
    return bytes;
}

int bytes_of_key(const EVP_PKEY* key) { return (EVP_PKEY_get_bits(key) + 7) / 8; }

std::string encoded_parameter(const EVP_PKEY* key, const char* name, int size) {
    BIGNUM* number = nullptr;
    tls::checked(EVP_PKEY_get_bn_param(key, name, &number));
    return base64url(padded_number(tls::owned(number, BN_free).get(), size));
}

}  // namespace

JwtSigner::JwtSigner(std::string type, std::size_t rsa_bits) : type_(std::move(type)) {
    EVP_PKEY* key =
        type_ == "RSA" ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", rsa_bits)
        : type_.starts_with("P-")
            ? EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", type_.c_str())
            : EVP_PKEY_Q_keygen(nullptr, nullptr, type_ == "Ed448" ? "ED448" : "ED25519");
    key_.reset(tls::checked(key), EVP_PKEY_free);
}

nlohmann::json JwtSigner::jwk(const nlohmann::json& more) const {
    const EVP_PKEY* key = key_.get();
    nlohmann::json fields;
    if (type_ == "RSA") {
        fields = {
            {"kty", "RSA"}, {"n", encoded_parameter(key, "n", bytes_of_key(key))}, {"e", "AQAB"}};
    } else if (type_.starts_with("P-")) {
        fields = {{"kty", "EC"},
                  {"crv", type_},
                  {"x", encoded_parameter(key, "qx", bytes_of_key(key))},
                  {"y", encoded_parameter(key, "qy", bytes_of_key(key))}};
    } else {
        std::string raw(57, '\0');
        std::size_t size = raw.size();
        tls::checked(EVP_PKEY_get_raw_public_key(key, signer_bytes(raw), &size));
        fields = {{"kty", "OKP"}, {"crv", type_}, {"x", base64url(raw.substr(0, size))}};
    }
    fields.update(more);
    return fields;
}

std::string JwtSigner::sign(const std::string& algorithm, const std::string& header,
                            const std::string& claims) const {
    std::string message = base64url(header) + '.' + base64url(claims);
    const std::string digest = "SHA" + algorithm.substr(2);
    const auto context = tls::owned(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    EVP_PKEY_CTX* options = nullptr;
    tls::checked(EVP_DigestSignInit_ex(context.get(), &options,
                                       algorithm == "EdDSA" ? nullptr : digest.c_str(), nullptr,
                                       nullptr, key_.get(), nullptr));
    if (algorithm.starts_with("PS")) {
        EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING);
        EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST);
    }
    std::string signature(1'024, '\0');
    std::size_t size = signature.size();
    tls::checked(EVP_DigestSign(context.get(), signer_bytes(signature), &size,
                                signer_bytes(message), message.size()));
    signature.resize(size);
    if (algorithm.starts_with("ES")) {
        const unsigned char* der = signer_bytes(signature);
        const auto parsed =
            tls::owned(d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)), ECDSA_SIG_free);
        signature = padded_number(ECDSA_SIG_get0_r(parsed.get()), bytes_of_key(key_.get())) +
                    padded_number(ECDSA_SIG_get0_s(parsed.get()), bytes_of_key(key_.get()));
    }
    return message + '.' + base64url(signature);
}

}  // namespace gavel::api::testing
