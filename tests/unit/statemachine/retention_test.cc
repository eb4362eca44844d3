// These tests cover what a busy client can and cannot push out of the history, at levels 8 and 9.

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <string>
#include <tuple>
#include <vector>

#include "base/prng.h"
#include "statemachine/machine.h"
#include "statemachine/retention/list_pins.h"
#include "tests/unit/statemachine/chance.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

// The histories have a sixteenth of their real size, or less.
constexpr Limits small_histories{.history_changes = 256,
                                 .history_bytes = 1U << 20,
                                 .version_bytes = 2U << 20,
                                 .retained_history_bytes = 1U << 20};

// The records of the change log are smaller, so these hold about as many changes.
constexpr Limits small_log{.history_changes = 256,
                           .history_bytes = 1U << 20,
                           .version_bytes = 256U << 10,
                           .retained_history_bytes = 16U << 10,
                           .segment_bytes = 1'000};
constexpr std::array served_levels{fair_history_level, change_log_level};

// Unlike Driver, this does not check the whole state after each of its many commands.
class BusyMachine {
public:
    explicit BusyMachine(FormatLevel level = newest_level)
        : state(level < change_log_level ? small_histories : small_log, 8,
                {{.id = 1, .name = "n1"}}) {
        run(RaiseLevel{level, state.globals().epochs.back().number});
    }
    Revision run(Command command) {
        last = state.apply(state.slot().next(), {.stamp = now, .command = std::move(command)});
        return state.revision();
    }
    Revision put(const std::string& key, std::size_t size = 8) {
        return run(PutKey{.key = key, .value = Bytes(std::string(size, 'v'))});
    }
    void lock_once(const std::string& name) {
        run(OpenSession{.ttl = 15'000});
        const SessionId session = std::get<SessionOpened>(last.outcome).session;
        run(AcquireLock{.name = name, .session = session});
        run(EndSession{.session = session});
    }
    Revision watch_floor(const std::string& prefix) const {
        return state.history_floor({Subject::Kind::key, prefix}, true);
    }
    std::vector<Revision> changes_of(const std::string& prefix, Revision since) const {
        std::vector<Revision> found;
        for (const auto& change : state.history(since, SIZE_MAX)) {
            const auto [kind, name] = subject_of(change->events.front().body);
            if (kind == Subject::Kind::key && name.starts_with(prefix))
                found.push_back(change->revision);
        }
        return found;
    }

    Machine state;
    TimeMs now = 1'700'000'000'000;
    Applied last;
};

struct Flood {
    const char* name;
    std::function<void(BusyMachine&, std::uint64_t)> step;
};

std::vector<Flood> floods() {
    const auto create_and_delete = [](BusyMachine& machine, const std::string& key) {
        machine.put(key);
        machine.run(DeleteKey{.key = key});
    };
    return {
        {"OneKey", [](BusyMachine& m, std::uint64_t) { m.put("teams/b/counter"); }},
        {"LargeValues", [](BusyMachine& m, std::uint64_t) { m.put("teams/b/blob", 40'000); }},
        {"KeysInTheSameFolder",
         [](BusyMachine& m, std::uint64_t i) { m.put("teams/k" + std::to_string(i % 500)); }},
        {"Queue",
         [=](BusyMachine& m, std::uint64_t i) {
             create_and_delete(m, "teams/b/" + std::to_string(1'000'000 + i));
         }},
        {"TopLevelFolders",
         [=](BusyMachine& m, std::uint64_t i) {
             create_and_delete(m, std::to_string(Prng(i).next()) + "/state");
         }},
        {"TransactionsAcrossPrefixes",
         [](BusyMachine& m, std::uint64_t i) {
             Transact both;
             for (const char* prefix : {"data/", "teams/b/index/"})
                 both.then.emplace_back(PutOperation{.key = prefix + std::to_string(i % 3'000)});
             m.run(both);
         }},
        {"RandomTopLevelNames",
         [=](BusyMachine& m, std::uint64_t i) {
             Prng prng(i);
             std::string name;
             for (int at = 0; at < 12; ++at) name += "aemst"[prng.below(5)];
             create_and_delete(m, name);
         }},
        {"ALockWithTheNameOfItsKey",
         [](BusyMachine& m, std::uint64_t) { m.lock_once("teams/a/db"); }},
        {"Locks",
         [](BusyMachine& m, std::uint64_t i) { m.lock_once("teams/b/" + std::to_string(i)); }}};
}

class Flooded : public testing::TestWithParam<std::tuple<Flood, FormatLevel>> {};

TEST_P(Flooded, NeighbourKeepsItsWatchAndKeyHistoryForTenMinutes) {
    const auto& [flood, level] = GetParam();
    BusyMachine machine(level);
    machine.put("teams/a/gone");
    const Revision start = machine.put("teams/a/db");
    std::vector<Revision> own{machine.run(DeleteKey{.key = "teams/a/gone"})};

    constexpr std::uint64_t steps = 10'000;
    for (std::uint64_t i = 0; i < steps; ++i) {
        machine.now += 600'000 / steps;
        flood.step(machine, i);
        if (i % 200 == 0) own.push_back(machine.put("teams/a/db"));
    }

    machine.state.check_invariants();
    ASSERT_GT(machine.state.globals().history_floor,
              own[own.size() - (level < change_log_level ? 3 : 12)]);
    EXPECT_LE(machine.watch_floor("teams/a/"), start);
    EXPECT_LE(machine.watch_floor("teams/idle/"), start);
    EXPECT_EQ(machine.changes_of("teams/a/", start), own);
    EXPECT_LT(machine.state.history(0, SIZE_MAX).size(), 3'000U);
    machine.run(RollBack{.target = "teams/a/", .is_prefix = true, .to = start});
    EXPECT_NE(machine.state.key("teams/a/gone"), nullptr);
}

INSTANTIATE_TEST_SUITE_P(
    By, Flooded, testing::Combine(testing::ValuesIn(floods()), testing::ValuesIn(served_levels)),
    [](const auto& info) {
        return std::get<Flood>(info.param).name + std::to_string(std::get<FormatLevel>(info.param));
    });

TEST(Retention, TheHeaviestPrefixKeepsItsRecentHistoryAndLearnsOfTheRest) {
    for (const FormatLevel level : served_levels) {
        BusyMachine machine(level);
        const Revision start = machine.put("queue/0");
        Revision recent = 0;
        for (int i = 0; i < 5'000; ++i) {
            machine.run(DeleteKey{.key = "queue/" + std::to_string(i)});
            const Revision revision = machine.put("queue/" + std::to_string(i + 1));
            if (i == 4'900) recent = revision;
        }

        EXPECT_GT(machine.watch_floor("queue/"), start);
        EXPECT_LE(machine.watch_floor("queue/"), recent);
        EXPECT_TRUE(machine.state.keys_at("queue/", "", 10, start).forgotten);
        EXPECT_EQ(machine.state.keys_at("queue/", "", 10, recent).keys.size(), 1U);
    }
}

TEST(Retention, TheHeaviestPrefixLosesItsKeyHistoryFirstWhenStorageIsLow) {
    for (const FormatLevel level : served_levels) {
        BusyMachine machine(level);
        const Revision first = machine.put("app/db");
        machine.put("app/db");
        for (int i = 0; i < 300; ++i) machine.put("other/" + std::to_string(i % 4), 500);
        const std::size_t count = machine.state.version_count();

        machine.state.apply(machine.state.slot().next(),
                            {.stamp = machine.now, .command = PinMembers{}, .spares_room = true});

        EXPECT_EQ(machine.state.version_count(),
                  count - (level < change_log_level ? versions_shed_per_command : 3));
        EXPECT_TRUE(machine.state.key_at("app/db", first).known);
    }
}

TEST(Retention, ChangesThatWereDiscardedBeforeTheUpgradeStayDiscarded) {
    BusyMachine machine(fair_history_level - 1);
    const Revision lost = machine.put("app/db");
    for (int i = 0; i < 300; ++i) machine.put("other");
    machine.run(RaiseLevel{fair_history_level, machine.state.globals().epochs.back().number});
    const Revision floor = machine.state.globals().history_floor;

    for (int i = 0; i < 300; ++i) machine.put("other");

    EXPECT_GT(floor, lost);
    EXPECT_EQ(machine.watch_floor("app/"), floor);
}

TEST(Retention, AtLevel8OlderChangesExpireAfterAnHourButAnIdlePrefixStillResumes) {
    BusyMachine machine(fair_history_level);
    const Revision changed = machine.put("app/db");
    for (int i = 0; i < 300; ++i) machine.put("other");
    ASSERT_LT(machine.watch_floor("app/"), changed);

    machine.now += 3'600'000;
    machine.put("other");

    EXPECT_EQ(machine.watch_floor("app/"), changed);
    EXPECT_LT(machine.watch_floor("idle/"), changed);
}

TEST(Retention, ErasingAKeysHistoryRemovesEveryCopyAndSparesOtherKeys) {
    for (const FormatLevel level : served_levels) {
        BusyMachine machine(level);
        const Revision other = machine.put("app/db");
        machine.put("secret");
        for (int i = 0; i < 300; ++i) machine.put("noise");
        const Revision pinned = machine.put("secret");
        machine.state.pin_list("");
        const Revision present = machine.put("secret");

        machine.run(ErasePast{.key = "secret"});

        EXPECT_EQ(machine.changes_of("secret", 0), std::vector{present});
        EXPECT_EQ(machine.watch_floor("secret"), pinned);
        EXPECT_FALSE(machine.state.renew_list_pin("", pinned));
        EXPECT_LT(machine.watch_floor("app/"), other);
    }
}

// change_log_test.cc has the same for level 9.
TEST(Retention, EveryChangeAboveTheFloorOfItsSubjectIsKept) {
    std::size_t below_overall_floor = 0;
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        Chance chance(seed, fair_history_level);
        Limits limits = tight;
        limits.history_gaps = 4 * seed;
        limits.retained_history_bytes = 8'000;
        limits.retained_history_ms = 60'000;
        Driver driver(limits);
        std::vector<Event> events;
        for (int i = 1; i <= 1'500; ++i) {
            const Machine& state = driver.machine();
            for (Event& event : driver.run(chance.entry(state)).events)
                events.push_back(std::move(event));
            if (i % 25 != 0) continue;
            driver.restart();
            for (const Event& event : events) {
                const Subject subject = subject_of(event.body);
                const Revision floor = state.history_floor(subject, false);
                ASSERT_GE(state.history_floor({subject.kind, subject.name.substr(0, 1)}, true),
                          floor);
                if (event.revision <= floor) continue;
                ASSERT_EQ(state.history(event.revision - 1, 1).at(0)->revision, event.revision);
                if (event.revision <= state.globals().history_floor) ++below_overall_floor;
            }
        }
    }
    EXPECT_GT(below_overall_floor, 100U);
}

TEST(ListPin, ListsItsRevisionWhateverIsWrittenBetweenPages) {
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        Prng prng(seed);
        BusyMachine machine;
        const auto write = [&](int count) {
            for (int i = 0; i < count; ++i) {
                const std::string key =
                    (prng.chance(80) ? "app/" : "b/") + std::to_string(prng.below(400));
                prng.chance(60) ? machine.put(key, 3'000) : machine.run(DeleteKey{.key = key});
            }
        };
        write(500);
        machine.state.pin_list("app/");
        write(50);
        machine.state.pin_list("app/");
        const Revision revision = machine.state.revision();
        const auto expected = machine.state.keys("app/", "", SIZE_MAX);

        std::vector<Ptr<KeyValue>> listed;
        for (KeysAt page{.more = true}; page.more;) {
            write(300);
            ASSERT_TRUE(machine.state.renew_list_pin("app/", revision));
            page = machine.state.pinned_keys("app/", "app/", page.last, 20 * seed, revision);
            listed.insert(listed.end(), page.keys.begin(), page.keys.end());
        }

        ASSERT_EQ(listed.size(), expected.size());
        for (std::size_t i = 0; i < listed.size(); ++i) ASSERT_EQ(*listed[i], *expected[i]);
    }
}

Ptr<KeyValue> pinned_value(const std::string& key, Revision modified, std::size_t size = 0) {
    return std::make_shared<const KeyValue>(
        KeyValue{.key = key, .value = Bytes(std::string(size, 'v')), .modified = modified});
}

TEST(ListPin, KeepsOneValueOfABusyKey) {
    ListPins pins;
    pins.pin("app/", 1);
    pins.on_replaced(pinned_value("app/hot", 1), 2);
    const std::uint64_t one = pins.bytes();

    for (Revision revision = 2; revision < 100; ++revision)
        pins.on_replaced(pinned_value("app/hot", revision), revision + 1);

    EXPECT_GT(one, ListPins::bytes_per_pin);
    EXPECT_EQ(pins.bytes(), one);
}

TEST(ListPin, OfAFinishedListIsDroppedFirst) {
    ListPins pins(20'000);
    pins.pin("app/", 1);
    pins.pin("app/", 1);
    pins.release("app/", 1);
    for (Revision revision = 2; revision < 100; ++revision) {
        pins.pin("app/", revision);
        pins.on_replaced(pinned_value("app/hot", revision == 2 ? 1 : revision, 5'000),
                         revision + 1);
        pins.release("app/", revision);
    }

    ASSERT_TRUE(pins.renew("app/", 1));
    EXPECT_LE(pins.bytes(), 20'000U);
    EXPECT_EQ(pins.replaced("app/", 1, "app/", "", 10).size(), 1U);
    pins.release("app/", 1);
    pins.expire(0);
    pins.expire(ListPins::finished_ms + 1);
    EXPECT_EQ(pins.bytes(), 0U);
}

TEST(ListPin, ExpiresWhenIdleAndAtTheEndOfItsLifetime) {
    ListPins pins;
    pins.pin("idle/", 1);
    pins.pin("used/", 1);
    pins.on_replaced(pinned_value("used/a", 1), 2);
    // The first command after a long pause starts the clock.
    constexpr TimeMs start = 86'400'000;
    for (TimeMs now = start; now <= start + 600'000; now += 10'000) {
        pins.expire(now);
        ASSERT_TRUE(pins.renew("used/", 1));
    }
    EXPECT_FALSE(pins.renew("idle/", 1));

    pins.expire(start + 610'000);

    EXPECT_FALSE(pins.renew("used/", 1));
    EXPECT_EQ(pins.bytes(), 0U);
}

TEST(ListPin, OfTheHeaviestPrefixIsDroppedAtTheLimit) {
    ListPins pins(14'000);
    for (const char* prefix : {"light/", "heavy/"}) pins.pin(prefix, 1);
    pins.on_replaced(pinned_value("heavy/a", 1, 9'000), 2);

    pins.on_replaced(pinned_value("light/a", 1, 1'000), 3);

    EXPECT_TRUE(pins.renew("light/", 1));
    EXPECT_FALSE(pins.renew("heavy/", 1));
    EXPECT_LT(pins.bytes(), 4'000U);
}

}  // namespace
}  // namespace gavel::statemachine
