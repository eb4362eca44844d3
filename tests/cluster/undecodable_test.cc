// These tests choose a command that no member can decode.

#include "tests/cluster/undecodable.h"

#include <gmock/gmock.h>
#include <signal.h>

#include <set>
#include <vector>

#include "persistence/log/log_store.h"
#include "tests/support/paths.h"

namespace gavel::test {
namespace {

using nlohmann::json;
using testing::AllOf;
using testing::HasSubstr;

class ClusterUndecodable : public testing::Test {
protected:
    bool put(std::size_t member, const std::string& key) {
        return eventually(
            [&] { return cluster.client(member).call("PUT", "/v1/config/" + key, "v").ok(); });
    }
    std::uint64_t applied(std::size_t member) {
        const json status = cluster.client(member).call("GET", "/v1/status").json();
        return status.is_object() ? status.value("applied", 0UL) : 0;
    }
    bool agree() { return applied(0) == applied(1) && applied(1) == applied(2); }

    // Returns the distinct pairs of slot and hash among the members' states on disk.
    std::set<std::string> states() {
        std::vector<std::string> look{program("gaveld"), "recover", "-o", "json"};
        for (const char* name : {"n1", "n2", "n3"}) {
            look.push_back("--data-dir=" + (cluster.folder() / name).string());
        }
        const std::string output = cluster.folder() / "recover";
        EXPECT_EQ(Process(look, output).wait(30s), 0) << contents(output + ".err");
        const json report = json::parse(contents(output + ".out"));
        std::set<std::string> found;
        for (const json& each : report.at("directories")) {
            found.insert(each["state"]["slot"].dump() + ' ' + each["state"]["hash"].dump());
        }
        return found;
    }

    Cluster cluster{3};
};

TEST_F(ClusterUndecodable, IsSkippedOnceEveryMemberIsGivenItsSlot) {
    cluster.start_all();
    ASSERT_TRUE(put(cluster.leader(), "before"));
    const std::string slot = std::to_string(choose_undecodable(cluster));

    for (std::size_t member = 0; member < 3; ++member) {
        cluster.start(member);
        EXPECT_EQ(cluster.wait(member, 20s), 65);
        EXPECT_THAT(cluster.log(member),
                    AllOf(HasSubstr("cannot decode the command in slot " + slot + "."),
                          HasSubstr("--skip-slots=" + slot + " to the options of every member"),
                          HasSubstr("docs/recovery.md")));
    }
    for (const std::size_t member : {0U, 1U}) {
        cluster.set_options(member, {"--skip-slots=" + slot});
        cluster.start(member);
    }
    ASSERT_TRUE(put(0, "after")) << "a majority goes on";
    EXPECT_TRUE(eventually(
        [&] { return cluster.log(0).contains("skipped: its command cannot be decoded"); }));
    cluster.start(2);
    EXPECT_EQ(cluster.wait(2, 20s), 65) << "nobody told it";
    cluster.set_options(2, {"--skip-slots=" + slot});
    cluster.start(2);

    const std::size_t leader = cluster.leader();
    ASSERT_TRUE(eventually([&] { return agree(); }));
    for (std::size_t step = 1; step <= 3; ++step) {
        const std::size_t member = (leader + step) % 3;
        cluster.signal(member, SIGTERM);
        EXPECT_EQ(cluster.wait(member, 20s), 0);
        cluster.set_options(member, {});
    }
    EXPECT_THAT(states(), testing::SizeIs(1));

    cluster.start_all();
    EXPECT_TRUE(put(cluster.leader(), "later")) << "the states are beyond it";
}

// Several clients may have sent such a command before it made the members exit.
TEST_F(ClusterUndecodable, IsReportedWithThoseAcceptedAfterIt) {
    cluster.start_all();
    ASSERT_TRUE(put(cluster.leader(), "before"));
    const paxos::Slot slot{choose_undecodable(cluster)};
    const paxos::Slot last = slot.next().next();
    {
        auto log = persistence::LogStore::open({.folder = cluster.folder() / "n1"}, {}).value();
        const paxos::Ballot ballot = log.recover({log.oldest().number - 1}).value().promised;
        const paxos::Value value{Bytes(std::string("no command"))};
        log.commit(std::vector<paxos::Record>{paxos::AcceptRecord{slot.next(), {ballot, {}}},
                                              paxos::AcceptRecord{last, {ballot, value}}});
    }

    cluster.start(0);

    EXPECT_EQ(cluster.wait(0, 20s), 65);
    EXPECT_THAT(cluster.log(0), HasSubstr("--skip-slots=" + std::to_string(slot.number) + ',' +
                                          std::to_string(last.number) + " to"));
}

}  // namespace
}  // namespace gavel::test
