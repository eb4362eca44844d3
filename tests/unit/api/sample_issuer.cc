#include "tests/unit/api/sample_issuer.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <array>
#include <memory>

#include "base/base64.h"

namespace gavel::api::testing {
namespace {

auto sample_signing_key() {
    const std::array<unsigned char, 32> seed{1, 2, 3};
    return std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>(
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), seed.size()),
        EVP_PKEY_free);
}

unsigned char* as_octets(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace

std::string issuer_body(const std::string& identity) {
    std::string key(32, '\0');
    std::size_t size = key.size();
    EXPECT_EQ(EVP_PKEY_get_raw_public_key(sample_signing_key().get(), as_octets(key), &size), 1);
    return R"({"issuer":"https://ci.example","audience":"gavel","keys":{"keys":[{"kty":"OKP","crv":"Ed25519","x":")" +
           base64url(key) + R"("}]},"rules":[{"claims":{"sub":"*"},"identity":")" + identity +
           R"("}]})";
}

std::string sign_in_body(const std::string& subject) {
    const std::string claims =
        R"({"iss":"https://ci.example","aud":"gavel","exp":4102444800,"sub":")" + subject + R"("})";
    std::string text = base64url(R"({"alg":"EdDSA"})") + '.' + base64url(claims);
    std::string signature(64, '\0');
    std::size_t size = signature.size();
    const auto key = sample_signing_key();
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                          EVP_MD_CTX_free);
    EXPECT_EQ(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()), 1);
    EXPECT_EQ(
        EVP_DigestSign(context.get(), as_octets(signature), &size, as_octets(text), text.size()),
        1);
    return R"({"jwt":")" + text + '.' + base64url(signature) + R"("})";
}

}  // namespace gavel::api::testing
