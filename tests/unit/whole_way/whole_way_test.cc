#include <gtest/gtest.h>

#include <cstdlib>
#include <set>
#include <string>
#include <variant>

#include "tests/unit/api/desk.h"
#include "tests/unit/whole_way/requests.h"
#include "tests/unit/whole_way/way.h"

namespace gavel {
namespace {

using api::testing::Desk;
using statemachine::Machine;

constexpr int requests_per_seed = 300;
constexpr int stored_every = 100;

std::uint64_t number_of(const char* variable, std::uint64_t otherwise) {
    const char* text = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe)
    return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

struct Met {
    std::set<std::size_t> commands{};
    std::set<statemachine::Table> tables{};
    int refused = 0;
};

template <class Use>
void look(Desk& desk, Use use) {
    desk.gateway.read({.stale = true},
                      [&](const Machine* state, std::optional<core::Failure>) { use(*state); });
}

// Whether what is sent is let through as its limits say, and what is let through comes out as it
// went in, wherever it goes.
void send_requests(std::uint64_t seed, Met& met) {
    Way way;
    Desk desk({.access = {.peers_need_tls = true}});
    desk.gateway.on_applied = [&way](const auto& entry, const auto& applied) {
        way.take(entry, applied);
    };
    Requests requests(seed);
    for (int i = 1; i <= requests_per_seed; ++i) {
        if (i % 8 == 0) {
            statemachine::Command own;
            look(desk, [&](const Machine& state) { own = requests.own_command(state); });
            desk.gateway.run(own);
        }
        DrawnRequest drawn;
        look(desk, [&](const Machine& state) { drawn = requests.next(state); });
        const api::Request& asked = drawn.request;
        const std::size_t before = way.count();

        desk.transport.is_socket_operator = drawn.is_at_socket;
        desk.speaks_consul = drawn.speaks_consul;
        const auto call = desk.ask(asked.method, asked.target, asked.body, asked.headers);

        const bool let_through = way.count() > before;
        const bool misfits_schema =
            drawn.speaks_consul ? call->answer.value().body.starts_with("schema-violation")
                                : call->status() == 422 && call->code() == "schema-violation";
        EXPECT_TRUE(let_through == drawn.fits || misfits_schema)
            << (drawn.fits ? "refused: " + call->answer.value().body : "let through") << "\nseed "
            << seed << ", request " << i << ": " << to_string(asked.method) << ' ' << asked.target
            << '\n'
            << asked.body.substr(0, 2'000);
        if (!drawn.fits) ++met.refused;
        desk.gateway.submissions.clear();
        if (i % stored_every == 0) look(desk, [&](const Machine& state) { way.store(state); });
    }
    met.commands.insert(way.commands().begin(), way.commands().end());
    met.tables.insert(way.tables().begin(), way.tables().end());
}

// GAVEL_SEEDS: how many; GAVEL_SEED: the first.
TEST(WholeWay, IsOpenToEverythingThatTheApiLetsThrough) {
    const std::uint64_t first = number_of("GAVEL_SEED", 1), seeds = number_of("GAVEL_SEEDS", 6);
    Met met;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        send_requests(seed, met);
        ASSERT_FALSE(HasFailure()) << "seed " << seed;
    }
    if (seeds < 6) return;  // Too few to meet everything.
    EXPECT_EQ(met.commands.size(), std::variant_size_v<statemachine::Command>);
    EXPECT_EQ(met.tables.size(), static_cast<std::size_t>(statemachine::Table::writes));
    EXPECT_GT(met.refused, 100);
}

}  // namespace
}  // namespace gavel
