#include <gmock/gmock.h>

#include <atomic>
#include <cstdlib>
#include <set>
#include <string>
#include <thread>

#include "tests/cluster/cluster.h"
#include "tests/cluster/workload.h"
#include "tests/support/paths.h"
#include "tests/support/process.h"

namespace gavel::test {
namespace {

// Stores values of the maximum size, and overwrites one of them as fast as possible.
class ClusterWatchSnapshot : public testing::Test {
protected:
    static constexpr std::size_t keys_ = 20;

    void SetUp() override {
        leader_ = cluster_.leader();
        auto client = cluster_.client(leader_);
        for (std::size_t i = 0; i < keys_; ++i) {
            ASSERT_TRUE(client.call("PUT", key(i), value_).ok()) << i;
        }
        writer_.start(1, [this](std::size_t) {
            auto writing = cluster_.client(leader_);
            while (!writer_.stopping())
                written_ += writing.call("PUT", key(0), value_).ok() ? 1 : 0;
        });
        ASSERT_TRUE(eventually([this] { return written_ > 0; }));
    }
    static std::string key(std::size_t number) {
        return "/v1/config/snap/" + std::to_string(number);
    }

    RunningCluster cluster_{3, for_large_values()};
    std::size_t leader_ = 0;
    const std::string value_ = std::string(1 << 20, 'v');
    std::atomic<int> written_{0};
    Workload writer_{};
};

TEST_F(ClusterWatchSnapshot, CompletesWhileALargeValueIsOverwritten) {
    for (std::size_t member = 0; member < cluster_.size(); ++member) {
        std::set<std::string> seen;
        bool closed = false;
        cluster_.client(member).watch(
            "/v1/watch?prefix=snap/&snapshot=true", {}, [&](const auto& event) {
                if (!event.contains("event")) return true;
                closed = event.at("event") == "bookmark";
                if (!closed) seen.insert(nlohmann::json::parse(event.at("data")).value("key", ""));
                return !closed;
            });
        EXPECT_TRUE(closed) << "member " << member << " cut it after " << seen.size() << " keys";
        EXPECT_EQ(seen.size(), keys_);
    }
}

TEST_F(ClusterWatchSnapshot, IsShownByTheCommandLine) {
    const auto output = cluster_.folder() / "watch";
    Process watching(
        {program("gavel"), "--endpoint=http://127.0.0.1:" + std::to_string(cluster_.port(leader_)),
         "watch", "snap/", "--snapshot", "--per-event", "--exec", "/bin/sh", "-c",
         "cat >/dev/null; echo \"$GAVEL_SNAPSHOT $GAVEL_KEY\""},
        output);
    // Under a sanitizer, the CLI needs a second for each value.
    const auto limit = std::getenv("GAVEL_SANITIZED") != nullptr ? 150s : 30s;
    // The watch continues after the snapshot.
    EXPECT_TRUE(eventually(
        [&] { return contents(output.string() + ".out").contains("false snap/0"); }, limit));
    const std::string shown = contents(output.string() + ".out");
    for (std::size_t i = 0; i < keys_; ++i) {
        EXPECT_THAT(shown, testing::HasSubstr("true snap/" + std::to_string(i) + "\n"));
    }
}

}  // namespace
}  // namespace gavel::test
