// Three nodes in one process, with a pace so slow that it shows what a leader holds back.

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "daemon/node/node.h"
#include "daemon/startup/bootstrap.h"
#include "tests/support/process.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::daemon {
namespace {

class PacedNodes : public testing::Test {
protected:
    void SetUp() override {
        for (std::uint16_t id = 1; id <= 3; ++id) {
            const auto port = static_cast<std::uint16_t>(test::free_port());
            founders_.push_back({{id}, "n" + std::to_string(id), {"127.0.0.1", port}});
        }
        for (const InitialMember& founder : founders_) nodes.emplace_back(open(founder))->start();
        ASSERT_TRUE(all_come_to([](const Node& node) {
            return node.leader() != 0 && node.level() == statemachine::newest_level;
        }));
    }

    template <class Condition>
    bool all_come_to(Condition condition) const {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(40);
        while (!std::ranges::all_of(nodes, [&](const auto& node) { return condition(*node); })) {
            if (std::chrono::steady_clock::now() > end) return false;
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
        return true;
    }

    static bool executes(Node& node, statemachine::Command command) {
        const auto result = std::make_shared<std::promise<bool>>();
        auto future = result->get_future();
        node.submit({.command = std::move(command), .timeout = std::chrono::minutes(1)},
                    [result](const core::SubmitResult& told) {
                        result->set_value(std::holds_alternative<core::Executed>(told));
                    });
        return future.get();
    }

    persistence::ScratchFolder scratch;
    std::vector<std::unique_ptr<Node>> nodes;

private:
    std::unique_ptr<Node> open(const InitialMember& own) const {
        using persistence::small_map;
        const auto folder = scratch.path() / own.name;
        const persistence::Identity identity{.cluster_id = "00c0ffee",
                                             .name = own.name,
                                             .member = own.id.number,
                                             .incarnation = own.id.number,
                                             .alpha = 64,
                                             .format_level = 1,
                                             .initial_cluster = to_string(founders_),
                                             .peer_address = to_string(own.peer_address)};
        auto log = persistence::LogStore::open({.folder = folder, .map_bytes = small_map}, identity)
                       .value();
        auto state = persistence::StateStore::open(
                         {.folder = folder, .owner = identity, .map_bytes = small_map})
                         .value();
        return Node::open({.initial_members = founders_of(identity),
                           .peer_listen = {own.peer_address},
                           .given = {.listen = own.peer_address},
                           .version = "0.2.0",
                           .protocol = {.election_timeout_ms = 5'000},
                           .pace = std::chrono::hours(1)},
                          std::move(log), std::move(state))
            .value();
    }

    std::vector<InitialMember> founders_;
};

TEST_F(PacedNodes, ExecuteALongCommandWhileTheirLeaderIsStillAtIt) {
    const std::uint16_t leader = nodes.front()->leader();
    Node& leading = *nodes.at(leader - 1U);
    for (int number = 0; number < 40; ++number) {
        ASSERT_TRUE(executes(leading, statemachine::PutKey{.key = "a/" + std::to_string(number),
                                                           .value = std::string(30'000, 'v')}));
    }
    const std::uint64_t before = leading.applied();
    const auto verdict = std::make_shared<std::promise<bool>>();
    auto have_all_executed = verdict->get_future();

    // The answer comes on the leader's core, which sends nothing more until it is taken.
    leading.submit(
        {.command = statemachine::DeletePrefix{.key = "a"}, .timeout = std::chrono::minutes(1)},
        [this, verdict, before, leader](const core::SubmitResult&) {
            verdict->set_value(all_come_to([&](const Node& node) {
                return node.applied() > before && node.leader() == leader;
            }));
        });

    EXPECT_TRUE(have_all_executed.get());
}

}  // namespace
}  // namespace gavel::daemon
