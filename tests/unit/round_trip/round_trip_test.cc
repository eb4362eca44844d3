#include <gtest/gtest.h>

#include <cstdlib>
#include <set>
#include <string>
#include <variant>

#include "tests/unit/api/desk.h"
#include "tests/unit/round_trip/request_generator.h"
#include "tests/unit/round_trip/round_trip.h"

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

struct Coverage {
    std::set<std::size_t> commands{};
    std::set<statemachine::Table> tables{};
    int refused = 0;
};

template <class Use>
void with_state(Desk& desk, Use use) {
    desk.gateway.read({.stale = true},
                      [&](const Machine* state, std::optional<core::Failure>) { use(*state); });
}

// Checks that the API accepts exactly the requests that are within the limits, and that each
// accepted one survives the round trip.
void send_requests(std::uint64_t seed, Coverage& coverage) {
    RoundTrip round_trip;
    // The watch history is short, so that it gets gaps.
    Desk desk({.access = {.peers_need_tls = true}},
              {.history_changes = 64, .retained_history_bytes = 5'000, .segment_bytes = 2'000});
    desk.gateway.refuses_what_the_level_lacks = true;
    desk.gateway.on_applied = [&round_trip](const auto& entry, const auto& applied) {
        round_trip.take(entry, applied);
    };
    RequestGenerator requests(seed);
    for (int i = 1; i <= requests_per_seed; ++i) {
        if (i % 8 == 0) {
            statemachine::Command own;
            with_state(desk, [&](const Machine& state) { own = requests.internal_command(state); });
            desk.gateway.run(own);
        }
        DrawnRequest drawn;
        with_state(desk, [&](const Machine& state) { drawn = requests.next(state); });
        const api::Request& asked = drawn.request;
        const std::size_t before = round_trip.count();

        desk.transport.is_socket_operator = drawn.is_at_socket;
        desk.speaks_consul = drawn.speaks_consul;
        const auto call = desk.ask(asked.method, asked.target, asked.body, asked.headers);

        const bool accepted = round_trip.count() > before;
        const bool violates_schema =
            drawn.speaks_consul ? call->answer.value().body.starts_with("schema-violation")
                                : call->status() == 422 && call->code() == "schema-violation";
        EXPECT_TRUE(accepted == drawn.fits || violates_schema)
            << (drawn.fits ? "refused: " + call->answer.value().body : "let through") << "\nseed "
            << seed << ", request " << i << ": " << to_string(asked.method) << ' ' << asked.target
            << '\n'
            << asked.body.substr(0, 2'000);
        if (!drawn.fits) ++coverage.refused;
        desk.gateway.submissions.clear();
        if (i % stored_every == 0)
            with_state(desk, [&](const Machine& state) { round_trip.store(state); });
    }
    coverage.commands.insert(round_trip.commands().begin(), round_trip.commands().end());
    coverage.tables.insert(round_trip.tables().begin(), round_trip.tables().end());
}

// GAVEL_SEEDS sets the number of seeds, and GAVEL_SEED the first one.
TEST(RoundTripTest, PreservesEverythingThatTheApiAccepts) {
    const std::uint64_t first = number_of("GAVEL_SEED", 1), seeds = number_of("GAVEL_SEEDS", 6);
    Coverage coverage;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        send_requests(seed, coverage);
        ASSERT_FALSE(HasFailure()) << "seed " << seed;
    }
    if (seeds < 6) return;  // Fewer seeds do not cover every command and table.
    EXPECT_EQ(coverage.commands.size(), std::variant_size_v<statemachine::Command>);
    EXPECT_EQ(coverage.tables.size(), static_cast<std::size_t>(statemachine::Table::runs));
    EXPECT_GT(coverage.refused, 100);
}

}  // namespace
}  // namespace gavel
