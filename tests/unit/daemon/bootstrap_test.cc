#include "daemon/startup/bootstrap.h"

#include <gmock/gmock.h>

#include "daemon/peers/handshake.h"
#include "proto/codec.h"

namespace gavel::daemon {
namespace {

using testing::HasSubstr;

const std::string three = "n2=10.0.0.2:7500,n1=10.0.0.1:7500,n3=10.0.0.3:7500";

Options options_of(std::string name, std::string cluster) {
    Options options;
    if (!name.empty()) options.name = std::move(name);
    if (!cluster.empty()) options.initial_cluster = std::move(cluster);
    return options;
}

TEST(InitialCluster, NumbersItsMembersByTheirSortedNames) {
    const auto members = parse_initial_cluster(three);

    EXPECT_THAT(*members, testing::ElementsAre(InitialMember{{1}, "n1", {"10.0.0.1", 7500}},
                                               InitialMember{{2}, "n2", {"10.0.0.2", 7500}},
                                               InitialMember{{3}, "n3", {"10.0.0.3", 7500}}));
    EXPECT_EQ(to_string(*members), "n1=10.0.0.1:7500,n2=10.0.0.2:7500,n3=10.0.0.3:7500");
}

TEST(InitialCluster, HasOneToSevenMembersThatAreAllDifferent) {
    const auto error = [](const std::string& text) {
        return parse_initial_cluster(text).error().what;
    };
    std::string eight;
    for (int i = 1; i <= 8; ++i) {
        eight += (i > 1 ? ",n" : "n") + std::to_string(i) + "=h" + std::to_string(i) + ":1";
    }

    EXPECT_THAT(error(""), HasSubstr("is not NAME=HOST:PORT"));
    EXPECT_THAT(error("n1=h:1,"), HasSubstr("'' is not NAME=HOST:PORT"));
    EXPECT_THAT(error("N1=h:1"), HasSubstr("'N1=h:1' is not NAME=HOST:PORT"));
    EXPECT_THAT(error("n1=h"), HasSubstr("the port is missing"));
    EXPECT_THAT(error("n1=h:1,n1=h:2"), HasSubstr("two members have the name 'n1'"));
    EXPECT_THAT(error("n1=h:1,n2=h:1"), HasSubstr("two members have the address h:1"));
    EXPECT_THAT(error(eight), HasSubstr("1 to 7 initial members, not 8"));
    EXPECT_TRUE(parse_initial_cluster(eight.substr(0, eight.rfind(','))).has_value());
    EXPECT_THAT(error(std::string(64, 'a') + "=h:1"), HasSubstr("1 to 63"));
}

TEST(ClusterId, IsTheSameInWhateverOrderTheMembersAreGiven) {
    const auto a = new_identity(options_of("n1", three), 7);
    const auto b =
        new_identity(options_of("n3", "n3=10.0.0.3:7500,n2=10.0.0.2:7500,n1=10.0.0.1:7500"), 8);

    EXPECT_EQ(a->cluster_id, b->cluster_id);
    EXPECT_EQ(a->cluster_id.size(), 32U);
    EXPECT_EQ(a->member, 1);
    EXPECT_EQ(b->member, 3);
}

TEST(ClusterId, AndTheFoundersDoNotDependOnTheCaseOfHosts) {
    const auto a = new_identity(options_of("n1", "n1=localhost:7500,n2=[FE80::1%Lan]:7500"), 7);
    const auto b = new_identity(options_of("n1", "n1=Localhost:7500,n2=[fe80::1%Lan]:7500"), 7);

    EXPECT_EQ(a->cluster_id, b->cluster_id);
    EXPECT_EQ(a->initial_cluster, b->initial_cluster);
    EXPECT_EQ(b->initial_cluster, "n1=localhost:7500,n2=[fe80::1%Lan]:7500");
    EXPECT_EQ(b->peer_address, "localhost:7500");
}

TEST(ClusterId, ThatAnOlderProgramMadeWithCapitalsIsKept) {
    Options options = options_of("n1", "n1=Localhost:7500");
    options.cluster_token = "live";
    persistence::Identity kept = *new_identity(options, 7);
    kept.initial_cluster = *options.initial_cluster;
    kept.cluster_id = cluster_id(*parse_initial_cluster(kept.initial_cluster), kept.alpha, "live");

    EXPECT_EQ(contradiction(options, kept), std::nullopt);
    EXPECT_EQ(founders_of(kept).at(0).peer_address, "Localhost:7500");
}

TEST(ClusterId, ThatDiffersByTheCaseOfAHostIsExplained) {
    const Handshake handshake({}, {}, {}, {}, {}, "n1=localhost:7500");

    EXPECT_THAT(handshake.explain("another cluster, founded from n1=Localhost:7500"),
                testing::AllOf(HasSubstr("the lists differ only in case"),
                               HasSubstr("the initial member with the lower-case list")));
}

TEST(ClusterId, DependsOnMembersAlphaAndToken) {
    const Options base = options_of("n1", three);
    Options other_alpha = base, other_token = base;
    other_alpha.alpha = 8;
    other_token.cluster_token = "staging";
    const Options other_members = options_of("n1", "n1=10.0.0.1:7500,n2=10.0.0.2:7500");

    std::set<std::string> ids;
    for (const auto& options : {base, other_alpha, other_token, other_members}) {
        ids.insert(new_identity(options, 7)->cluster_id);
    }

    EXPECT_EQ(ids.size(), 4U);
}

// The state would hold one that is longer, and nobody could read it at the next start.
TEST(NewIdentity, HasNoPeerAddressLongerThanMembersCanRead) {
    const std::string host(250, 'h');
    const Address longer{host + 'h', 65'535};
    Options advertised, listened;
    advertised.peer_advertise = longer;
    listened.peer_listen = longer;
    const auto error = [](const Options& options) { return new_identity(options, 7).error().what; };
    const auto said_of = [](const std::string& option) {
        return testing::AllOf(testing::StartsWith(option + ": "),
                              testing::EndsWith("is longer than 256 bytes"));
    };

    EXPECT_TRUE(new_identity(options_of("n1", "n1=" + host + ":65535"), 7).has_value());
    EXPECT_THAT(error(options_of("n1", "n1=" + to_string(longer))), said_of("--initial-cluster"));
    EXPECT_THAT(error(options_of("n1", "n1=a:1,n2=" + to_string(longer))),
                said_of("--initial-cluster"));
    EXPECT_THAT(error(advertised), said_of("--peer-advertise"));
    EXPECT_THAT(error(listened), said_of("--peer-listen"));
}

TEST(NewIdentity, IsAClusterOfOneWithoutAnInitialCluster) {
    const auto identity = new_identity(Options{}, 7);

    EXPECT_EQ(identity->name, "default");
    EXPECT_EQ(identity->member, 1);
    EXPECT_EQ(identity->incarnation, 7U);
    EXPECT_EQ(identity->alpha, alpha_default);
    EXPECT_EQ(identity->format_level, statemachine::first_level);
    EXPECT_EQ(identity->initial_cluster, "default=127.0.0.1:7500");
}

TEST(NewIdentity, NeedsItsOwnPlaceInTheCluster) {
    Options elsewhere = options_of("n1", three);
    elsewhere.peer_advertise = Address{"10.0.0.9", 7500};

    EXPECT_THAT(new_identity(options_of("", three), 7).error().what, HasSubstr("--name"));
    EXPECT_THAT(new_identity(options_of("n4", three), 7).error().what,
                HasSubstr("does not include this member, 'n4'"));
    EXPECT_THAT(new_identity(elsewhere, 7).error().what,
                HasSubstr("differs from the address in --initial-cluster for 'n1'"));
}

TEST(DataDirectory, NeedsNoOptionThatItRemembers) {
    const auto kept = new_identity(options_of("n1", three), 7);

    EXPECT_EQ(contradiction(Options{}, *kept), std::nullopt);
    EXPECT_EQ(contradiction(options_of("n1", three), *kept), std::nullopt);
}

TEST(DataDirectory, RefusesToBeSomebodyElses) {
    Options made = options_of("n1", three);
    made.cluster_token = "live";
    const auto kept = new_identity(made, 7);
    const auto error = [&](const Options& options) {
        return contradiction(options, *kept).value_or("nothing");
    };
    Options other_alpha, other_token, same_token;
    other_alpha.alpha = 8;
    other_token.cluster_token = "staging";
    same_token.cluster_token = "live";

    EXPECT_EQ(error(options_of("n2", "")),
              "the data directory was created with --name 'n1', not 'n2'");
    EXPECT_THAT(error(options_of("", "n1=h:1")),
                HasSubstr("created with --initial-cluster 'n1=10."));
    EXPECT_THAT(error(other_alpha), HasSubstr("created with --alpha '512', not '8'"));
    EXPECT_THAT(error(other_token), HasSubstr("a different --cluster-token"));
    EXPECT_EQ(contradiction(same_token, *kept), std::nullopt);
}

TEST(DataDirectory, ThatHasJoinedKeepsTheAlphaOfItsCluster) {
    Options options = options_of("n1", three);
    auto kept = *new_identity(options, 7);
    kept.contacts = "2=10.0.0.2:7500";
    options.join = {{"10.0.0.2", 7400}};
    options.alpha = 8;

    EXPECT_EQ(contradiction(options, kept), std::nullopt);
}

TEST(OwnPeerAddress, IsTheEntryUnderTheNameOfTheHost) {
    Options options = options_of("", three);
    options.host_name = "n4.example.org";
    options.peer_listen = {"0.0.0.0", 7500};
    options.peer_addresses["n4"] = {"10.0.0.4", 7500};

    EXPECT_EQ(own_peer_address(options)->host, "10.0.0.4");
}

TEST(DataDirectory, TakesOtherAddressesForTheSameMembers) {
    const auto kept = new_identity(options_of("n1", three), 7);
    Options moved = options_of("n1", "n1=a:1,n2=b:1,n3=c:1");
    moved.peer_advertise = Address{"d", 1};

    EXPECT_EQ(contradiction(moved, *kept), std::nullopt);
}

TEST(RandomNumber, DiffersEachTime) { EXPECT_NE(random_number(), random_number()); }

}  // namespace
}  // namespace gavel::daemon
