#include <fcntl.h>
#include <gmock/gmock.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>

#include "tests/cluster/cluster.h"

namespace gavel::test {
namespace {

using testing::HasSubstr;

// Runs gaveld with these arguments, which must make it end by itself.
struct Refusal {
    int code = 0;
    std::string text{};
    std::ptrdiff_t lines = 0;
};
Refusal refused(const Cluster& cluster, std::vector<std::string> arguments) {
    const std::string output = (cluster.folder() / "refused").string();
    std::filesystem::remove(output + ".err");
    Process process(arguments, output);
    Refusal refusal{process.wait(20s), contents(output + ".err")};
    refusal.lines = std::count(refusal.text.begin(), refusal.text.end(), '\n');
    return refusal;
}

void expect_one_line(const Refusal& refusal, const std::string& part) {
    EXPECT_GT(refusal.code, 0);
    EXPECT_LT(refusal.code, 128) << "ended by a signal";
    EXPECT_EQ(refusal.lines, 1) << refusal.text;
    EXPECT_THAT(refusal.text, HasSubstr(part));
}

std::vector<std::string> with_option(std::vector<std::string> arguments, const std::string& option,
                                     const std::string& value) {
    for (auto& argument : arguments) {
        if (argument.starts_with(option + "=")) argument = option + "=" + value;
    }
    return arguments;
}

TEST(Startup, SaysThatAPortIsTaken) {
    RunningCluster cluster(1);

    const auto arguments =
        with_option(with_option(cluster.arguments(0), "--data-dir", cluster.folder() / "other"),
                    "--peer-listen", "127.0.0.1:" + std::to_string(free_port()));
    expect_one_line(refused(cluster, arguments), std::to_string(cluster.port(0)));
}

// Runs gaveld by a shell that redirects it.
Process redirected(const Cluster& cluster, const std::string& how) {
    std::vector<std::string> arguments{"/bin/sh", "-c", "exec \"$0\" \"$@\" " + how};
    for (const auto& argument : cluster.arguments(0)) arguments.push_back(argument);
    return {arguments, (cluster.folder() / "redirected").string()};
}

// The first file that a process opens gets the number of its standard error if that is closed.
TEST(Startup, WritesNoLogIntoItsStoresThoughItsStandardErrorIsClosed) {
    for (const std::string closed : {">&- 2>&-", "<&- >&- 2>&-"}) {
        Cluster cluster(1);
        Process process = redirected(cluster, closed);
        EXPECT_TRUE(
            eventually([&] { return cluster.client(0).call("PUT", "/v1/config/a", "1").ok(); }));
        process.signal(SIGTERM);
        EXPECT_EQ(process.wait(10s), 0);

        for (const auto& file : std::filesystem::recursive_directory_iterator(cluster.folder())) {
            if (!file.is_regular_file()) continue;
            EXPECT_EQ(contents(file.path()).find("serving"), std::string::npos) << file.path();
        }
    }
}

TEST(Startup, IsFollowedByAnEndThoughNobodyReadsTheLog) {
    Cluster cluster(1);
    const std::string log = cluster.folder() / "log-pipe";
    ASSERT_EQ(::mkfifo(log.c_str(), 0600), 0);
    const int reader = ::open(log.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC);
    while (::write(reader, "x", 1) == 1) {
    }

    Process process = redirected(cluster, "2>" + log);
    EXPECT_TRUE(
        eventually([&] { return cluster.client(0).call("PUT", "/v1/config/a", "1").ok(); }));
    process.signal(SIGTERM);

    EXPECT_EQ(process.wait(10s), 0);
    ::close(reader);
}

TEST(Startup, SaysThatADirectoryIsInUse) {
    RunningCluster cluster(1);

    const auto free_address = [] { return "127.0.0.1:" + std::to_string(free_port()); };
    const auto arguments =
        with_option(with_option(cluster.arguments(0), "--listen", free_address()), "--peer-listen",
                    free_address());
    expect_one_line(refused(cluster, arguments), "n1");
    EXPECT_TRUE(cluster.client(0).call("PUT", "/v1/config/a", "1").ok()) << "the first lives on";
}

TEST(Startup, RefusesADirectoryOfAnotherCluster) {
    RunningCluster cluster(1);
    // One that nobody has used would begin anew.
    ASSERT_TRUE(cluster.client(0).call("PUT", "/v1/config/a", "1").ok());
    cluster.signal(0, SIGTERM);
    ASSERT_EQ(cluster.wait(0, 10s), 0);

    const auto arguments =
        with_option(cluster.arguments(0), "--initial-cluster", "n1=127.0.0.1:1,n2=127.0.0.1:2");
    expect_one_line(refused(cluster, arguments), "cluster");

    cluster.start(0);
    cluster.leader();
}

TEST(Startup, RefusesADirectoryItCannotWriteTo) {
    if (::geteuid() == 0) {
        // The superuser may write anywhere, but not below a file.
        Cluster cluster(1);
        const auto arguments = with_option(cluster.arguments(0), "--data-dir", "/dev/null/gavel");
        expect_one_line(refused(cluster, arguments), "/dev/null/gavel");
        return;
    }
    Cluster cluster(1);
    const auto arguments = with_option(cluster.arguments(0), "--data-dir", "/proc/gavel");
    expect_one_line(refused(cluster, arguments), "/proc/gavel");
}

TEST(Startup, RefusesAnUnknownOption) {
    Cluster cluster(1);
    auto arguments = cluster.arguments(0);
    arguments.emplace_back("--no-such-option");
    const Refusal refusal = refused(cluster, arguments);
    expect_one_line(refusal, "no-such-option");
    EXPECT_EQ(refusal.code, 2);
}

TEST(Startup, SaysInOneLineWhatIsWrongWhateverItWasGiven) {
    Cluster cluster(1);
    auto arguments = cluster.arguments(0);
    arguments.emplace_back("--cluster-token=a");
    expect_one_line(refused(cluster, with_option(arguments, "--name", "n\n1")), "'n\\n1'");
    expect_one_line(refused(cluster, with_option(arguments, "--data-dir", "/dev/null/a\nb")),
                    "a\\nb");
    arguments.emplace_back("--no\nsuch");
    expect_one_line(refused(cluster, arguments), "--no\\nsuch");
    EXPECT_FALSE(std::filesystem::exists(cluster.folder() / "n1")) << "nothing was made";
}

TEST(Startup, EndsInOneLineWhenPagesAreDamaged) {
    RunningCluster cluster(1);
    ASSERT_TRUE(cluster.client(0).call("PUT", "/v1/config/a", "1").ok());
    cluster.signal(0, SIGTERM);
    ASSERT_EQ(cluster.wait(0, 10s), 0);

    // The first two pages tell where all others are.
    const auto file = cluster.folder() / "n1/state/data.mdb";
    const auto size = std::filesystem::file_size(file);
    std::filesystem::resize_file(file, 2 * 4'096);
    std::ofstream(file, std::ios::app) << std::string(size - 2 * 4'096, '\xFF');

    expect_one_line(refused(cluster, cluster.arguments(0)), "remove this member");
}

TEST(Startup, EndsInOneLineWhereADamagedPageLeadsAstray) {
    RunningCluster cluster(1);
    ASSERT_TRUE(cluster.client(0).call("PUT", "/v1/config/a", "1").ok());
    cluster.signal(0, SIGTERM);
    ASSERT_EQ(cluster.wait(0, 10s), 0);

    // Its node says that it holds a table, which no table of ours does.
    const auto file = cluster.folder() / "n1/state/data.mdb";
    std::string bytes = contents(file);
    const std::string key = std::string("\x08\0", 2) + "identity";  // After its length.
    constexpr std::size_t flags_before = 2;
    constexpr char holds_a_table = 4;
    const std::size_t at = bytes.find(key);
    ASSERT_NE(at, std::string::npos);
    for (std::size_t next = at; next != std::string::npos; next = bytes.find(key, next + 1)) {
        bytes[next - flags_before] |= holds_a_table;
    }
    std::ofstream(file) << bytes;

    expect_one_line(refused(cluster, cluster.arguments(0)), "remove this member");
}

TEST(Startup, RefusesAMemberWhoseDirectoryWasWiped) {
    RunningCluster cluster;
    const std::size_t wiped = cluster.follower();
    auto client = cluster.client(cluster.leader());
    ASSERT_EQ(client.call("PUT", "/v1/config/a", "1").status, 201);
    cluster.kill(wiped);
    std::filesystem::remove_all(cluster.folder() / ("n" + std::to_string(wiped + 1)));

    cluster.start(wiped);

    auto at_wiped = cluster.client(wiped);
    EXPECT_TRUE(eventually([&] { return at_wiped.call("GET", "/livez").status == 200; }));
    EXPECT_TRUE(eventually([&] {
        return cluster.log(wiped).find("rejoin it with an empty data directory") !=
               std::string::npos;
    }));
    EXPECT_EQ(at_wiped.call("GET", "/readyz").status, 503);
    EXPECT_TRUE(client.call("PUT", "/v1/config/a", "2").ok()) << "the others go on";
}

TEST(Startup, DoesNotBeginAnewWhenAMajorityLostTheirDirectories) {
    RunningCluster cluster;
    auto client = cluster.client(cluster.leader());
    ASSERT_EQ(client.call("PUT", "/v1/config/a", "1").status, 201);
    std::array<std::size_t, 3> said{};
    for (std::size_t i = 0; i < 3; ++i) {
        cluster.kill(i);
        said[i] = cluster.log(i).size();
    }
    const auto says = [&](std::size_t member, const char* what) {
        return cluster.log(member).find(what, said[member]) != std::string::npos;
    };
    for (const char* name : {"n2", "n3"}) {
        std::filesystem::remove_all(cluster.folder() / name);
    }

    // The two that forgot everything find each other first, and are a majority.
    cluster.start(1);
    cluster.start(2);
    for (const std::size_t wiped : {1U, 2U}) {
        EXPECT_TRUE(eventually([&] { return says(wiped, R"("event":"peer-connected")"); }));
    }
    cluster.start(0);

    for (const std::size_t wiped : {1U, 2U}) {
        EXPECT_TRUE(eventually([&] {
            return says(wiped, "rejoin it with an empty data directory");
        })) << cluster.log(wiped);
        EXPECT_FALSE(says(wiped, R"("event":"bootstrap-connected")"));
    }
    for (std::size_t i = 0; i < 3; ++i) {
        EXPECT_EQ(cluster.client(i).call("GET", "/readyz").status, 503);
        EXPECT_EQ(cluster.client(i).call("GET", "/v1/status").json()["leader_id"], 0);
    }
}

TEST(Startup, NeedsOnlyItsDirectoryTheNextTime) {
    RunningCluster cluster(1);
    ASSERT_EQ(cluster.client(0).call("PUT", "/v1/config/a", "1").status, 201);
    cluster.signal(0, SIGTERM);
    ASSERT_EQ(cluster.wait(0, 10s), 0);

    auto arguments = cluster.arguments(0);
    std::erase_if(arguments, [](const std::string& argument) {
        return argument.starts_with("--name") || argument.starts_with("--initial-cluster");
    });
    const Process again(arguments, (cluster.folder() / "again").string());
    auto client = cluster.client(0);

    EXPECT_TRUE(eventually([&] { return client.call("GET", "/v1/config/a").body == "1"; }));
}

}  // namespace
}  // namespace gavel::test
