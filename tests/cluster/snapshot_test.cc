#include <gmock/gmock.h>
#include <poll.h>

#include <atomic>
#include <csignal>
#include <mutex>
#include <thread>

#include "tests/cluster/bulk.h"
#include "tests/cluster/cluster.h"
#include "tests/cluster/workload.h"

namespace gavel::test {
namespace {

// Watches through one member alone, come what may, and resumes where it was.
class Watcher {
public:
    Watcher(const Cluster& cluster, std::size_t member, std::string since,
            std::chrono::milliseconds quiet_limit = 2s) {
        workload_.start(
            1, [this, &cluster, member, since = std::move(since), quiet_limit](std::size_t) {
                while (!workload_.stopping()) {
                    auto client = cluster.client(member);
                    std::vector<std::pair<std::string, std::string>> headers;
                    if (!last_id_.empty()) headers.emplace_back("Last-Event-ID", last_id_);
                    client.watch(
                        "/v1/watch?prefix=app/&since=" + since, headers,
                        [this](const auto& event) { return note(event); }, quiet_limit);
                    ::poll(nullptr, 0, 20);
                }
            });
    }

    void stop() { workload_.stop(); }
    std::vector<std::string> seen() const {
        const std::lock_guard lock(mutex_);
        return seen_;
    }

private:
    bool note(const std::map<std::string, std::string>& event) {
        const std::lock_guard lock(mutex_);
        if (event.contains("id")) last_id_ = event.at("id");
        if (event.contains("event") && event.at("event") == "put") {
            seen_.push_back(nlohmann::json::parse(event.at("data")).value("value", ""));
        }
        if (event.contains("event") && event.at("event") == "reset") seen_.push_back("(reset)");
        return !workload_.stopping();
    }

    mutable std::mutex mutex_{};
    std::vector<std::string> seen_{};
    std::string last_id_{};
    Workload workload_{};
};

// As large as values may be, each another one.
std::string large_value(int number) {
    std::string text = "value " + std::to_string(number);
    text.resize(1 << 20, '.');
    return text;
}

void write_large_values(const Cluster& cluster, std::size_t member, int values, int writers) {
    std::atomic<int> next{0};
    std::vector<std::thread> threads;
    for (int writer = 0; writer < writers; ++writer) {
        threads.emplace_back([&] {
            auto client = cluster.client(member);
            for (int number = next++; number < values; number = next++) {
                const std::string target = "/v1/config/v" + std::to_string(number);
                EXPECT_TRUE(client.call("PUT", target, large_value(number)).ok()) << number;
            }
        });
    }
    for (auto& thread : threads) thread.join();
}

TEST(ClusterSnapshot, BringsBackAMemberWhoseMissingEntriesAreGone) {
    RunningCluster cluster(3, {"--log-retention=1000"});
    const std::size_t leader = cluster.leader();
    const std::size_t away = (leader + 1) % 3;
    auto writer = cluster.client(leader);
    const Answer start = writer.call("PUT", "/v1/config/app/start", "0");
    ASSERT_EQ(start.status, 201);
    Watcher watcher(cluster, away, std::to_string(start.json().value("revision", 0UL)));
    ASSERT_TRUE(writer.call("PUT", "/v1/config/app/a", "before").ok());
    ASSERT_TRUE(eventually([&] { return watcher.seen().size() == 1; }));
    const auto boot = cluster.client(away).call("GET", "/v1/status").json().value("boot", 0);

    cluster.kill(away);
    const Answer put = writer.call("PUT", "/v1/config/app/a", "while it is away");
    ASSERT_TRUE(put.ok());
    write_beyond_the_log(cluster, leader, away, put.json().value("revision", 0UL));
    cluster.start(away);

    const auto installed = [&] {
        return metric(cluster.client(away), "gavel_snapshots_installed_total");
    };
    ASSERT_TRUE(eventually([&] { return installed() >= 1; }, 30s));
    EXPECT_TRUE(eventually([&] { return cluster.client(away).call("GET", "/readyz").ok(); }));
    const Answer read = cluster.client(away).call("GET", "/v1/config/app/a");
    EXPECT_EQ(read.status, 200);
    EXPECT_EQ(read.body, "while it is away");
    EXPECT_TRUE(eventually([&] {
        const auto members = cluster.client(leader).call("GET", "/v1/members").json();
        return members.contains("members") && members.at("members").at(away).at("lag") == 0;
    })) << cluster.client(leader).call("GET", "/v1/members").body;
    const auto status = cluster.client(away).call("GET", "/v1/status").json();
    EXPECT_EQ(status.value("boot", 0), boot + 1 + installed()) << "one start, and those within it";

    // It serves and is told like any other.
    EXPECT_TRUE(cluster.client(away).call("PUT", "/v1/config/app/a", "after").ok());
    const std::vector<std::string> expected{"before", "while it is away", "after"};
    EXPECT_TRUE(eventually([&] { return watcher.seen() == expected; }));
    EXPECT_EQ(watcher.seen(), expected);
    double sent = 0;
    for (std::size_t i = 0; i < 3; ++i) {
        if (i != away) sent += metric(cluster.client(i), "gavel_snapshots_sent_total");
    }
    EXPECT_GE(sent, 1);

    // And it is still there after another start.
    cluster.kill(away);
    cluster.start(away);
    EXPECT_TRUE(eventually(
        [&] { return cluster.client(away).call("GET", "/v1/config/app/a").body == "after"; }));
    EXPECT_EQ(metric(cluster.client(away), "gavel_snapshots_installed_total"), 0);
}

// Elsewhere who watched through a member that fell behind and came by a snapshot was told nothing
// any more, on a stream that stayed open (etcd #8411). Nothing but an event or an end is waited for
// here.
TEST(ClusterSnapshot, IsNoSilenceOnAStreamThatIsOpen) {
    RunningCluster cluster(3, for_large_values({"--log-retention=1000", "--peer-queue=8MiB"}));
    const std::size_t leader = cluster.leader();
    const std::size_t away = (leader + 1) % 3;
    auto writer = cluster.client(leader);
    const Answer start = writer.call("PUT", "/v1/config/app/start", "0");
    ASSERT_EQ(start.status, 201);
    Watcher watcher(cluster, away, std::to_string(start.json().value("revision", 0UL)),
                    slowdown * 40s);
    ASSERT_TRUE(writer.call("PUT", "/v1/config/app/a", "before").ok());
    ASSERT_TRUE(eventually([&] { return watcher.seen().size() == 1; }));

    cluster.freeze(away);
    const Answer put = writer.call("PUT", "/v1/config/app/a", "while it is frozen");
    ASSERT_TRUE(put.ok());
    write_large_values(cluster, leader, 32, 4);  // More than waits for it in the queue.
    const Answer missed = cluster.client(leader).call("PUT", "/v1/config/app/a", "in the snapshot");
    ASSERT_TRUE(missed.ok());
    write_beyond_the_log(cluster, leader, away, missed.json().value("revision", 0UL));
    cluster.signal(away, SIGCONT);
    ASSERT_TRUE(eventually(
        [&] { return metric(cluster.client(away), "gavel_snapshots_installed_total") >= 1; }, 30s));
    // The snapshot has the history of the prefix, although the large values exceed its limit.
    std::vector<std::string> expected{"before", "while it is frozen", "in the snapshot"};
    EXPECT_TRUE(eventually([&] { return watcher.seen() == expected; }, 30s));
    // The writer's connection may have rested beyond the idle timeout by now.
    ASSERT_TRUE(cluster.client(leader).call("PUT", "/v1/config/app/a", "after").ok());
    expected.push_back("after");
    EXPECT_TRUE(eventually([&] { return watcher.seen() == expected; }, 30s));
    EXPECT_EQ(watcher.seen(), expected);
    cluster.kill(away);  // Or the watcher would wait for another event before it stops.
}

// Elsewhere it told them of the past again (etcd #15271).
TEST(ClusterSnapshot, IsNoGapAndNoWayBackForAWatchThatResumesAtAJoiner) {
    RunningCluster cluster(3, {"--log-retention=1000"});
    const std::size_t leader = cluster.leader();
    auto writer = cluster.client(leader);
    const auto put = [&](const std::string& value) {
        return writer.call("PUT", "/v1/config/app/a", value).json().value("revision", 0UL);
    };
    ASSERT_NE(put("1"), 0U);
    const std::string poll = "/v1/watch?prefix=app/&wait=20s&since=";
    std::string position = writer.call("GET", poll + "0").json().value("position", "");
    const auto second = put("2");
    write_beyond_the_log(cluster, leader, cluster.size(), second);
    ASSERT_NE(put("3"), 0U);

    const std::size_t joiner = cluster.join(leader, "learner");
    auto client = cluster.client(joiner);
    ASSERT_TRUE(eventually([&] { return client.call("GET", "/readyz").ok(); }, 30s));
    ASSERT_TRUE(eventually(
        [&] { return metric(cluster.client(joiner), "gavel_snapshots_installed_total") >= 1; },
        30s));

    std::vector<std::string> told;
    for (int i = 0; i < 10 && told.size() < 3; ++i) {
        const auto answer = client.call("GET", poll + position, "", {}, 30s).json();
        for (const auto& event : answer.value("events", nlohmann::json::array())) {
            told.push_back(event.value("value", ""));
        }
        position = answer.value("position", "");
        if (told.size() == 2) {
            ASSERT_NE(put("4"), 0U);
        }
    }
    EXPECT_EQ(told, (std::vector<std::string>{"2", "3", "4"}));
}

// The log cannot be cut before the state is on the disk, and that is written more slowly.
TEST(ClusterLog, DoesNotOutrunTheStateUntilItsMapIsFull) {
    RunningCluster cluster(1, {"--log-map-size=64MiB"});

    write_large_values(cluster, cluster.leader(), 300, 6);

    const double most = metric(cluster.client(0), "gavel_log_bytes_max");
    EXPECT_EQ(most, 64 << 20);
    EXPECT_TRUE(
        eventually([&] { return metric(cluster.client(0), "gavel_log_bytes") <= most / 2; }));
    EXPECT_GT(metric(cluster.client(0), "gavel_log_oldest_slot"), 200);
}

}  // namespace
}  // namespace gavel::test
