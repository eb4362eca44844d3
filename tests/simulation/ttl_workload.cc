#include "tests/simulation/ttl_workload.h"

#include <chrono>
#include <string>

#include "tests/simulation/world.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

TtlWorkload::TtlWorkload(World& world) : world_(world), prng_(world.settings().seed * 167 + 1) {}

void TtlWorkload::start() {
    const Time every = world_.settings().ttl_put_every;
    if (every == 0) return;
    world_.schedule().after(prng_.below(2 * every) + 1, [this] {
        if (world_.is_healed()) return;
        start();
        if (world_.observer().machine().globals().level < key_ttl_level) return;
        const core::Submission submission{random_command(), {}, std::chrono::seconds(1)};
        world_.member(prng_.next())
            .call(
                [submission](core::Core& core, std::uint64_t ticket) {
                    core.submit(ticket, core::Submission(submission));
                },
                [](const core::Core*, const core::Turn::Answer*) {});
    });
}

Command TtlWorkload::random_command() {
    const auto key = [](std::uint64_t number) {
        return std::string(TtlModel::prefix) + std::to_string(number);
    };
    const std::uint64_t first = prng_.below(24);
    const Bytes sent(std::to_string(world_.schedule().now()));
    const auto ttl = static_cast<DurationMs>(prng_.between(1'000, 4'000));
    const std::uint64_t dice = prng_.below(100);
    if (dice < 10) return DeleteKey{.key = key(first)};
    if (dice < 80) return PutKey{.key = key(first), .value = sent, .ttl = dice < 20 ? 0 : ttl};
    Transact together;
    for (std::uint64_t i = prng_.between(2, 8); i > 0; --i)
        together.then.emplace_back(PutOperation{.key = key(first + i), .value = sent, .ttl = ttl});
    return together;
}

}  // namespace gavel::simulation
