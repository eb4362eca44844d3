#include <gtest/gtest.h>

#include <string>

#include "proto/codec.h"
#include "statemachine/limits.h"
#include "statemachine/locks/holder_limit.h"
#include "tests/unit/api/desk.h"
#include "tests/unit/round_trip/round_trip.h"

namespace gavel {
namespace {

using api::testing::Desk;
using statemachine::Machine;

constexpr statemachine::Limits limits{};

// Checks that the largest changes that one request can make survive the round trip.
class LargestChange : public testing::Test {
protected:
    LargestChange() {
        desk.gateway.on_applied = [this](const auto& entry, const auto& applied) {
            round_trip.take(entry, applied);
        };
    }

    void store() {
        desk.gateway.read({.stale = true},
                          [this](const Machine* state, const std::optional<core::Failure>&) {
                              round_trip.store(*state);
                          });
    }

    const std::string label = std::string(statemachine::label_bytes_max, 'x');
    RoundTrip round_trip;
    Desk desk;
};

TEST_F(LargestChange, TakesALockFromAllWhoShareItAndHandsItToAsManyOthers) {
    const std::string lock(statemachine::name_bytes_max, 'l');
    for (std::size_t i = 0; i < limits.holders_per_lock + limits.grants_per_command; ++i) {
        desk.gateway.run(statemachine::AcquireLock{.name = lock,
                                                   .session = desk.gateway.open_session(),
                                                   .details = {"{}"},
                                                   .wait = 600'000,
                                                   .mode = statemachine::LockMode::shared});
    }

    const auto taken = desk.remove(
        "/v1/locks/" + lock + "?force=true&ask_first=false&reason=" + label + "&author=" + label);

    ASSERT_EQ(taken->status(), 200U) << taken->answer->body;
    EXPECT_EQ(desk.get("/v1/locks/" + lock)->json()["holder_count"], limits.holders_per_lock);
    store();
}

TEST_F(LargestChange, TakesALockFromTheMostHoldersOfLevel8AndStaysInTheHistory) {
    constexpr std::size_t holders = statemachine::holders_max(limits, statemachine::sequence_level);
    static_assert(holders >= 10'000);
    desk.change_access(statemachine::EnableAccess{});
    const auto admin =
        desk.enrol(std::string(statemachine::access_name_bytes_max, 'a'), {.is_operator = true});
    const std::string lock(statemachine::name_bytes_max, 'l');
    for (std::size_t i = 0; i < holders + limits.grants_per_command; ++i) {
        desk.gateway.run(statemachine::AcquireLock{.name = lock,
                                                   .details = {"{}"},
                                                   .wait = 600'000,
                                                   .mode = statemachine::LockMode::shared,
                                                   .ttl = 15'000});
    }
    ASSERT_EQ(desk.get("/v1/locks/" + lock)->json()["holder_count"], holders);

    const auto taken = desk.remove(
        "/v1/locks/" + lock + "?force=true&ask_first=false&reason=" + label + "&author=" + label,
        {admin});

    ASSERT_EQ(taken->status(), 200U) << taken->answer->body;
    EXPECT_EQ(desk.get("/v1/locks/" + lock)->json()["holder_count"], limits.grants_per_command);
    desk.gateway.read({.stale = true},
                      [](const Machine* state, const std::optional<core::Failure>&) {
                          EXPECT_LT(state->globals().history_floor, state->revision());
                      });
    store();
}

TEST_F(LargestChange, DeletesAsManyKeysAsItMayAndPutsTheLargestValue) {
    for (std::size_t i = 0; i < limits.deleted_at_once; ++i) {
        std::string key = "k/" + std::to_string(i) + '-';
        key.resize(statemachine::name_bytes_max, 'k');
        desk.gateway.put(key, "");
    }
    const std::string value(statemachine::value_bytes_max, 'v');

    const auto done = desk.post(
        "/v1/transactions",
        R"({"then":[{"delete":{"key":"k","recursive":true}},{"put":{"key":"v","value":")" + value +
            R"("}}]})",
        {{"gavel-author", label}, {"gavel-reason", label}});

    ASSERT_EQ(done->status(), 200U) << done->answer->body;
    EXPECT_EQ(done->json()["results"][0]["delete"]["deleted"], limits.deleted_at_once);
    store();
}

// A name of 2,000 bytes counts five times, so this length gives the most bytes of long names.
TEST_F(LargestChange, DeletesAsManyLongNamesAsItMayAndPutsTheLargestValue) {
    desk.gateway.raise_level();
    const auto name = [](std::size_t number) {
        std::string key = "k/" + std::to_string(number) + '-';
        key.resize(2'000, 'k');
        return key;
    };
    const std::size_t most = limits.deleted_at_once / 5;
    for (std::size_t i = 0; i <= most; ++i) desk.gateway.put(name(i), "");
    const std::string body =
        R"({"then":[{"delete":{"key":"k","recursive":true}},{"put":{"key":"v","value":")" +
        std::string(statemachine::value_bytes_max, 'v') + R"("}}]})";
    ASSERT_EQ(desk.post("/v1/transactions", body)->code(), "too-much-at-once");
    desk.gateway.run(statemachine::DeleteKey{.key = name(most)});

    const auto done =
        desk.post("/v1/transactions", body, {{"gavel-author", label}, {"gavel-reason", label}});

    ASSERT_EQ(done->status(), 200U) << done->answer->body;
    EXPECT_EQ(done->json()["results"][0]["delete"]["deleted"], most);
    store();
}

TEST_F(LargestChange, EndsASessionThatHoldsLongNamesWithTheLargestValues) {
    using Verb = statemachine::ConsulOperation::Verb;
    desk.gateway.raise_level();
    desk.gateway.run(
        statemachine::OpenSession{.lock_delay = 1'000, .consul = statemachine::ConsulTerms{}});
    statemachine::SessionId session = 0;
    desk.gateway.read({.stale = true},
                      [&](const Machine* state, const std::optional<core::Failure>&) {
                          session = state->revision();
                      });
    // The values come last, so that one command releases all keys and three such values.
    for (std::size_t i = 0; i < limits.ended_per_command; ++i) {
        std::string key = std::to_string(1'000 + i);
        key.resize(statemachine::key_name_bytes_max, 'k');
        const bool is_large = i + 3 >= limits.ended_per_command;
        const std::string value(is_large ? statemachine::value_bytes_max - 1 : 0, 'v');
        desk.gateway.run(statemachine::ConsulTransact{{{.verb = Verb::lock,
                                                        .key = key,
                                                        .value = value,
                                                        .content_type = label,
                                                        .session = session}}});
    }

    desk.gateway.run(statemachine::EndSession{session});

    desk.gateway.read({.stale = true},
                      [](const Machine* state, const std::optional<core::Failure>&) {
                          EXPECT_EQ(state->key_count(), limits.ended_per_command);
                          EXPECT_TRUE(state->ending_sessions().empty());
                      });
    EXPECT_TRUE(round_trip.tables().contains(statemachine::Table::delays));
    store();
}

// These queries ask for the remaining lifetime of sessions.
TEST_F(LargestChange, LeadsToLeaseQueriesThatTheLeaderCanDecode) {
    const std::string lock = "l";
    for (std::size_t i = 0; i <= statemachine::leases_max; ++i) {
        desk.gateway.run(statemachine::AcquireLock{.name = lock,
                                                   .session = desk.gateway.open_session(),
                                                   .details = {"{}"},
                                                   .mode = statemachine::LockMode::shared});
    }

    ASSERT_EQ(desk.get("/v1/sessions?limit=1000")->status(), 200U);
    ASSERT_EQ(desk.get("/v1/locks/" + lock)->status(), 200U);

    ASSERT_EQ(desk.gateway.leases_asked.size(), 2U);
    for (const auto& sessions : desk.gateway.leases_asked) {
        const proto::PeerMessage ask(proto::LeasesAsk{.number = 1, .sessions = sessions});
        EXPECT_EQ(sessions.size(), statemachine::leases_max);
        EXPECT_TRUE(*proto::decode_peer_message(proto::encode(ask)) == ask);
    }
}

}  // namespace
}  // namespace gavel
