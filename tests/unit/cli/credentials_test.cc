#include "cli/client/credentials.h"

#include <gmock/gmock.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>

#include "tests/support/scratch_file.h"
#include "tls/authority.h"
#include "tls/keyring.h"

namespace gavel::cli {
namespace {

// Provides NAME.pem and NAME.key, and two certificates with their keys to put there.
class KeyLookup : public testing::Test {
protected:
    void TearDown() override {
        std::filesystem::remove(pem_file_);
        std::filesystem::remove(key_file_);
    }

    static tls::Authority self_signed(const std::string& name) {
        const tls::Date now = tls::date_now();
        return tls::Authority::create(name, {.begins = now, .ends = now + std::chrono::hours(1)});
    }

    // Returns the name in the certificate that a new connection would present, or the error.
    std::string presented() {
        const auto keyring = credentials_.keyring();
        if (!keyring) return keyring.error().what;
        return (*keyring)->credentials()->key_pair->chain.front().names().common;
    }

    const gavel::test::ScratchFile stem_{""};
    const std::string pem_file_ = stem_.path() + ".pem";
    const std::string key_file_ = stem_.path() + ".key";
    const tls::Authority first_ = self_signed("first");
    const tls::Authority second_ = self_signed("second");
    Credentials credentials_{TlsFiles{.certificate = pem_file_}};
};

TEST_F(KeyLookup, FindsTheKeyNextToAPemFile) {
    std::ofstream(pem_file_) << first_.certificate.pem();
    std::ofstream(key_file_) << first_.key.pem();

    EXPECT_EQ(presented(), "first");
}

TEST_F(KeyLookup, UsesTheKeyInAPemFileIfTheOneNextToItDoesNotMatch) {
    std::ofstream(pem_file_) << first_.certificate.pem() << first_.key.pem();
    std::ofstream(key_file_) << second_.key.pem();

    EXPECT_EQ(presented(), "first");
}

TEST_F(KeyLookup, NamesTheKeyFileIfNoKeyMatches) {
    std::ofstream(pem_file_) << first_.certificate.pem();
    std::ofstream(key_file_) << second_.key.pem();

    EXPECT_THAT(presented(), testing::HasSubstr(key_file_));
}

TEST_F(KeyLookup, FollowsARenewalThatLeavesTheOldKeyFileBehind) {
    std::ofstream(pem_file_) << first_.certificate.pem() << first_.key.pem();
    std::ofstream(key_file_) << first_.key.pem();
    ASSERT_EQ(presented(), "first");

    std::ofstream(pem_file_) << second_.certificate.pem();
    EXPECT_EQ(presented(), "first");
    std::ofstream(pem_file_, std::ios::app) << second_.key.pem();
    EXPECT_EQ(presented(), "second");
}

TEST(TokenRejection, IsFinalAtOnceIfNoTokenWasEverAccepted) {
    TokenFile file("app.token");

    EXPECT_FALSE(file.record_rejection(std::chrono::steady_clock::now()));
}

TEST(TokenRejection, IsFinalAtOnceWithoutAFile) {
    TokenFile file("");
    file.record_acceptance();

    EXPECT_FALSE(file.record_rejection(std::chrono::steady_clock::now()));
}

TEST(TokenRejection, IsFinalAfterAGracePeriodThatEachAcceptanceRestores) {
    TokenFile file("app.token");
    const auto first = std::chrono::steady_clock::now();
    const auto later = first + TokenFile::renewal_grace;
    file.record_acceptance();

    EXPECT_TRUE(file.record_rejection(first));
    EXPECT_TRUE(file.record_rejection(later - std::chrono::milliseconds(1)));
    EXPECT_FALSE(file.record_rejection(later));
    file.record_acceptance();
    EXPECT_TRUE(file.record_rejection(later));
}

}  // namespace
}  // namespace gavel::cli
