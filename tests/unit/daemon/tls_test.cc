#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "daemon/config/parse_options.h"
#include "daemon/tls/credential_checks.h"
#include "daemon/tls/tls_manager.h"

namespace gavel::daemon {
namespace {

// Returns an empty string if the options are accepted.
std::string options_error(std::vector<std::string> arguments) {
    arguments.emplace_back("--data-dir=d");
    const auto parsed = parse_options(arguments, {});
    return parsed ? "" : parsed.error().what;
}

TEST(TlsOptions, OpenTheClientsPortToOthersOnlyWithRequiredCertificates) {
    const std::string listen = "--listen=10.0.0.1:7400";

    EXPECT_EQ(options_error({listen, "--tls-cert=a", "--tls-client-ca=b"}), "");
    for (const char* weaker : {"--tls=off", "--tls=prefer", "--tls-client=optional"}) {
        EXPECT_THAT(options_error({listen, "--tls-cert=a", "--tls-client-ca=b", weaker}),
                    testing::HasSubstr("--insecure-listen"));
    }
    EXPECT_THAT(options_error({listen, "--tls-cert=a"}),
                testing::HasSubstr("clients need no certificate"));
}

TEST(TlsOptions, OpenThePeersPortToOthersOnlyWithRequiredTls) {
    const std::string listen = "--peer-listen=10.0.0.1:7500";

    EXPECT_EQ(options_error({listen, "--peer-cert=a", "--peer-ca=b"}), "");
    EXPECT_THAT(options_error({listen, "--peer-cert=a", "--peer-ca=b", "--peer-tls=prefer"}),
                testing::HasSubstr("plaintext connections are accepted"));
}

TEST(TlsOptions, AreRejectedWhereTheyWouldHaveNoEffect) {
    for (const char* alone : {"--tls=prefer", "--tls-key=a", "--tls-client=required",
                              "--tls-client-crl=a", "--peer-tls=require", "--peer-ca=a",
                              "--peer-names=a", "--peer-cert-grace=1h", "--join-ca=a"}) {
        EXPECT_NE(options_error({alone}), "") << alone;
    }
    EXPECT_THAT(options_error({"--tls-cert=a", "--tls-client=required"}),
                testing::HasSubstr("--tls-client-ca is required"));
    EXPECT_THAT(options_error({"--join=http://a:1,https://b:1"}),
                testing::HasSubstr("either all http"));
}

TEST(CertificateExpiry, IsReportedTwoWeeksAheadOrInTheLastQuarter) {
    using std::chrono::days;
    constexpr std::chrono::seconds second{1};
    const tls::Date end(days(20'000));

    EXPECT_TRUE(is_expiring({end - days(365), end}, end - days(14)));
    EXPECT_FALSE(is_expiring({end - days(365), end}, end - days(14) - second));
    EXPECT_TRUE(is_expiring({end - days(4), end}, end - days(1)));
    EXPECT_FALSE(is_expiring({end - days(4), end}, end - days(1) - second));
}

TEST(RecentClients, AreForgottenAfterTenMinutes) {
    RecentClients clients;
    const RecentClients::Time began;
    clients.record({.name = "early"}, began);
    clients.record({.name = "late"}, began + std::chrono::minutes(1));
    clients.record({.authority = "A", .name = "secure"}, began + std::chrono::minutes(1));

    EXPECT_THAT(clients.names_of({}, began + RecentClients::retention),
                testing::ElementsAre("late"));
    EXPECT_THAT(clients.names_of("A", began + RecentClients::retention),
                testing::ElementsAre("secure"));
}

TEST(RecentClients, AreTheLatestSixteen) {
    RecentClients clients;
    RecentClients::Time now;
    for (char name = 'z'; name >= 'a'; --name) {
        clients.record({.name = {name}}, now += std::chrono::seconds(1));
    }

    EXPECT_THAT(clients.names_of({}, now),
                testing::AllOf(testing::SizeIs(16), testing::Each(testing::Le("p"))));
}

}  // namespace
}  // namespace gavel::daemon
