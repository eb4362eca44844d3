#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "daemon/config/options.h"
#include "daemon/tls/certificate_expiry.h"
#include "daemon/tls/recent_clients.h"

namespace gavel::daemon {
namespace {

// Empty: they are taken.
std::string refusal_of_words(std::vector<std::string> words) {
    words.emplace_back("--data-dir=d");
    const auto parsed = parse_options(words, {});
    return parsed ? "" : parsed.error().what;
}

TEST(TlsOptions, OpenTheClientsPortToOthersOnlyWithRequiredCertificates) {
    const std::string listen = "--listen=10.0.0.1:7400";

    EXPECT_EQ(refusal_of_words({listen, "--tls-cert=a", "--tls-client-ca=b"}), "");
    for (const char* weaker : {"--tls=off", "--tls=prefer", "--tls-client=optional"}) {
        EXPECT_THAT(refusal_of_words({listen, "--tls-cert=a", "--tls-client-ca=b", weaker}),
                    testing::HasSubstr("--insecure-listen"));
    }
    EXPECT_THAT(refusal_of_words({listen, "--tls-cert=a"}),
                testing::HasSubstr("clients need no certificate"));
}

TEST(TlsOptions, OpenThePeersPortToOthersOnlyWithRequiredTls) {
    const std::string listen = "--peer-listen=10.0.0.1:7500";

    EXPECT_EQ(refusal_of_words({listen, "--peer-cert=a", "--peer-ca=b"}), "");
    EXPECT_THAT(refusal_of_words({listen, "--peer-cert=a", "--peer-ca=b", "--peer-tls=prefer"}),
                testing::HasSubstr("plaintext connections are accepted"));
}

TEST(TlsOptions, AreRefusedWhereTheyWouldHaveNoEffect) {
    for (const char* alone : {"--tls=prefer", "--tls-key=a", "--tls-client=required",
                              "--tls-client-crl=a", "--peer-tls=require", "--peer-ca=a",
                              "--peer-names=a", "--peer-cert-grace=1h", "--join-ca=a"}) {
        EXPECT_NE(refusal_of_words({alone}), "") << alone;
    }
    EXPECT_THAT(refusal_of_words({"--tls-cert=a", "--tls-client=required"}),
                testing::HasSubstr("--tls-client-ca is required"));
    EXPECT_THAT(refusal_of_words({"--join=http://a:1,https://b:1"}),
                testing::HasSubstr("either all http"));
}

TEST(Endings, AreToldTwoWeeksAheadOrInTheLastQuarter) {
    using std::chrono::days;
    constexpr std::chrono::seconds second{1};
    const tls::Date end(days(20'000));

    EXPECT_TRUE(is_near_its_end({end - days(365), end}, end - days(14)));
    EXPECT_FALSE(is_near_its_end({end - days(365), end}, end - days(14) - second));
    EXPECT_TRUE(is_near_its_end({end - days(4), end}, end - days(1)));
    EXPECT_FALSE(is_near_its_end({end - days(4), end}, end - days(1) - second));
}

TEST(RecentCallers, AreForgottenAfterTenMinutes) {
    RecentCallers callers;
    const RecentCallers::Time began;
    callers.note({.name = "early"}, began);
    callers.note({.name = "late"}, began + std::chrono::minutes(1));
    callers.note({.authority = "A", .name = "secure"}, began + std::chrono::minutes(1));

    EXPECT_THAT(callers.of({}, began + RecentCallers::memory), testing::ElementsAre("late"));
    EXPECT_THAT(callers.of("A", began + RecentCallers::memory), testing::ElementsAre("secure"));
}

TEST(RecentCallers, AreTheLatestSixteen) {
    RecentCallers callers;
    RecentCallers::Time now;
    for (char name = 'z'; name >= 'a'; --name) {
        callers.note({.name = {name}}, now += std::chrono::seconds(1));
    }

    EXPECT_THAT(callers.of({}, now),
                testing::AllOf(testing::SizeIs(16), testing::Each(testing::Le("p"))));
}

}  // namespace
}  // namespace gavel::daemon
