#include "tests/simulation/bulk.h"

#include <chrono>

#include "tests/simulation/failure.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

Bulk::Bulk(World& world) : world_(world), prng_(world.settings().seed ^ 0x6275'6c6bULL) {}

void Bulk::send_burst() {
    for (auto left = prng_.between(1, world_.settings().bulk_commands); left > 0; --left) {
        core::Submission submission{command(), {}, std::chrono::seconds(4)};
        if (prng_.chance(20)) {
            submission.idempotency = {std::string(idempotency_key_bytes_max, 'k'), prng_.below(2)};
        }
        world_.member(prng_.next())
            .call([submission](core::Core& core,
                               auto ticket) { core.submit(ticket, core::Submission(submission)); },
                  [this](const core::Core*, const core::Turn::Answer* answer) {
                      if (answer == nullptr) return;
                      const auto& result = std::get<core::Turn::Submitted>(*answer).result;
                      const auto* failure = std::get_if<core::Failure>(&result);
                      if (failure == nullptr) return world_.counters().count("bulk executed");
                      expect(failure->kind != core::Failure::Kind::unreadable,
                             "a command within its limits can be decoded");
                  });
    }
}

Command Bulk::command() {
    const std::uint64_t dice = prng_.below(10);
    if (dice < 6) return put();
    if (dice < 8) return transaction();
    if (dice < 9) return DeletePrefix{.key = "z", .reason = text(label_bytes_max)};
    return OpenSession{.name = text(label_bytes_max),
                       .ttl = static_cast<DurationMs>(world_.settings().session_ttl_ms),
                       .metadata = text(metadata_bytes_max)};
}

PutKey Bulk::put() {
    const bool is_largest = prng_.chance(world_.settings().bulk_largest_percent);
    if (is_largest) world_.counters().count("value of the largest size sent");
    return {.key = name(prng_.below(3)),
            .value = Bytes(std::string(is_largest ? value_bytes_max : prng_.below(40'000), 'v')),
            .content_type = text(label_bytes_max),
            .author = text(label_bytes_max),
            .reason = text(label_bytes_max)};
}

Transact Bulk::transaction() {
    Transact all;
    for (std::size_t i = 0; i < transaction_parts_max; ++i) {
        all.then.emplace_back(PutOperation{.key = name(i)});
    }
    return all;
}

std::string Bulk::name(std::uint64_t number) {
    std::string made = "z/" + std::to_string(number);
    const bool is_long =
        world_.observer().machine().globals().level >= long_names_level && number % 2 == 0;
    made.resize((is_long ? key_name_bytes_max : name_bytes_max) - prng_.below(2), 'n');
    return made;
}

std::string Bulk::text(std::size_t most) {
    std::string made(prng_.chance(20) ? 0 : most, 't');
    return made;
}

}  // namespace gavel::simulation
