#include <gmock/gmock.h>

#include <map>
#include <string>
#include <vector>

#include "base/prng.h"
#include "statemachine/history/log_record.h"
#include "statemachine/rows/row_hash.h"
#include "tests/unit/statemachine/chance.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

Driver driver_at(FormatLevel level, Limits limits = {}) {
    Driver driver(limits);
    driver.run(RaiseLevel{level, 1});
    return driver;
}

std::vector<Event> events_after(const Machine& state, Revision after, Selector selector) {
    std::vector<Event> events;
    do {
        const ChangePage page = state.changes_after(after, {&selector, 1}, {.events = 5});
        for (const auto& change : page.changes) {
            for (const Event& event : change->events) {
                if (selector.matches(subject_of(event.body))) events.push_back(event);
            }
        }
        after = page.continues_after;
    } while (after != 0);
    return events;
}

Selector selector_of_key(std::string_view name) { return {{Subject::Kind::key, name}}; }

// The hash covers every field of the event and of its value.
std::uint64_t hash_of(Event event) {
    event.last = false;
    const bool shows_signature = std::holds_alternative<KeyDeletedEvent>(event.body) ||
                                 std::holds_alternative<MemberEvent>(event.body);
    if (!shows_signature) event.signature = nullptr;
    return row_hash({}, change_of({std::move(event)}));
}

std::vector<std::uint64_t> hashes_of(const std::vector<Event>& events) {
    std::vector<std::uint64_t> hashes;
    hashes.reserve(events.size());
    for (const Event& event : events) hashes.push_back(hash_of(event));
    return hashes;
}

std::size_t copies_of(const Driver& driver, std::string_view text) {
    std::string all = driver.machine().globals().open_segment;
    for (const auto& [key, value] : driver.stored()) {
        if (const auto* segment = std::get_if<Ptr<LogSegment>>(&value))
            all += (*segment)->records.view();
        if (const auto* present = std::get_if<Ptr<KeyValue>>(&value))
            all += (*present)->value.view();
    }
    std::size_t count = 0;
    for (auto at = all.find(text); at != std::string::npos; at = all.find(text, at + 1)) ++count;
    return count;
}

// Remembers every event, and checks that whatever a state claims to know is true.
class Witness {
public:
    void add(const std::vector<Event>& events) {
        for (const Event& event : events) {
            const auto [kind, name] = subject_of(event.body);
            events_[{kind, std::string(name)}].push_back(event);
        }
    }

    // Returns the number of events and earlier reads that the state can serve.
    std::size_t check(const Machine& state) const {
        std::size_t served = 0;
        for (const auto& [named, events] : events_) {
            const Subject subject{named.first, named.second};
            const Revision floor = state.history_floor(subject, false);
            std::vector<Event> expected = events;
            std::erase_if(expected, [&](const Event& event) { return event.revision <= floor; });
            EXPECT_EQ(hashes_of(events_after(state, floor, {subject})), hashes_of(expected))
                << subject.name << " after " << floor;
            served += expected.size();
            if (subject.kind == Subject::Kind::key)
                served += check_key(state, named.second, events);
        }
        return served;
    }

    // Nothing that `before` can serve is missing in `after`.
    void expect_no_loss(const Machine& before, const Machine& after) const {
        for (const auto& [named, events] : events_) {
            const Subject subject{named.first, named.second};
            EXPECT_LE(after.history_floor(subject, false), before.history_floor(subject, false));
            for (const Event& event : events) {
                if (!before.key_at(subject.name, event.revision).known) continue;
                EXPECT_TRUE(after.key_at(subject.name, event.revision).known);
            }
        }
    }

private:
    static std::size_t check_key(const Machine& state, const std::string& key,
                                 const std::vector<Event>& events) {
        std::size_t known = 0;
        Ptr<KeyValue> value;
        const auto expect_at = [&](Revision revision) {
            const KeyAt found = state.key_at(key, revision);
            if (!found.known) return;
            ++known;
            EXPECT_TRUE(value && found.value ? *value == *found.value : value == found.value)
                << key << " at " << revision;
        };
        for (const Event& event : events) {
            expect_at(event.revision - 1);
            const auto* put = std::get_if<KeyPutEvent>(&event.body);
            value = put != nullptr ? put->value : nullptr;
            expect_at(event.revision);
        }
        return known;
    }

    std::map<std::pair<Subject::Kind, std::string>, std::vector<Event>> events_;
};

TEST(ChangeLog, ServesOnlyWhatHappenedAndContinuesAlikeAfterARestart) {
    std::size_t served = 0;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        Limits limits = tight;
        limits.version_ms = seed % 2 == 0 ? 20'000 : limits.version_ms;
        limits.version_bytes = 700 * seed;
        limits.segment_bytes = 90 * seed;
        Chance chance(seed, newest_level);
        Driver steady = driver_at(newest_level, limits);
        Driver restarted = driver_at(newest_level, limits);
        Witness witness;
        for (int i = 1; i <= 1'500 && !HasFailure(); ++i) {
            const Entry entry = chance.entry(steady.machine());
            witness.add(steady.run(entry).events);
            restarted.run(entry);
            ASSERT_EQ(restarted.machine().hash(), steady.machine().hash()) << seed << ' ' << i;
            if (i % 7 == 0) restarted.restart();
            if (i % 40 == 0) served += witness.check(steady.machine());
        }
    }
    EXPECT_GT(served, 3'000U);
}

TEST(ChangeLog, TheUpgradeKeepsAllHistoryThatWasReadable) {
    std::size_t served = 0;
    for (std::uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
        Prng prng(seed);
        const Limits limits{.history_changes = prng.between(1, 40),
                            .versions_per_key = prng.between(1, 9),
                            .version_bytes = prng.between(3'000, 30'000),
                            .retained_history_bytes = prng.between(4'000, 12'000),
                            .history_gaps = prng.between(2, 30),
                            .segment_bytes = 500};
        Driver driver = driver_at(change_log_level - 1, limits);
        Witness witness;
        const auto write = [&](int count) {
            for (int i = 0; i < count; ++i) {
                const std::string key = "k/" + std::to_string(prng.below(1 + prng.below(12)));
                const std::array<Command, 5> commands{
                    PutKey{.key = key, .value = std::to_string(i), .author = "ann"},
                    PutKey{.key = key, .value = std::to_string(i)},
                    DeleteKey{.key = key, .author = "bob", .reason = "old"},
                    Transact{.then = {PutOperation{.key = "z"}, PutOperation{.key = key}}},
                    ErasePast{key}};
                witness.add(driver.run(commands.at(prng.chance(3) ? 4 : prng.below(4))).events);
            }
        };
        write(150);
        const Machine before = driver.restored();
        // The small limits have left gaps. They must not make the change log evict at once.
        driver.machine() = driver.restored({.versions_per_key = limits.versions_per_key,
                                            .history_gaps = limits.history_gaps,
                                            .segment_bytes = limits.segment_bytes});

        driver.run(RaiseLevel{change_log_level, 1});

        for (const auto& [key, value] : driver.stored())
            ASSERT_TRUE(key.table != Table::history && key.table != Table::versions);
        driver.restart();
        witness.expect_no_loss(before, driver.machine());
        served += witness.check(driver.machine());
        write(40);
        witness.check(driver.machine());
    }
    EXPECT_GT(served, 3'000U);
}

TEST(ChangeLog, StoresEachValueOnce) {
    Driver driver = driver_at(newest_level, {.segment_bytes = 200});
    for (const char* value : {"<first>", "<second>", "<third>"}) driver.put("key", value);

    for (const char* value : {"<first>", "<second>", "<third>"})
        EXPECT_EQ(copies_of(driver, value), 1U) << value;
    EXPECT_THAT(events_after(driver.machine(), 0, selector_of_key("key")), SizeIs(3));
}

TEST(ChangeLog, APutChangesOnlyTheRowOfItsKey) {
    Driver driver = driver_at(newest_level);
    driver.put("key", "old");

    const Applied applied = driver.run(PutKey{.key = "key", .value = "new"});

    ASSERT_THAT(applied.changed, SizeIs(1));
    EXPECT_EQ(applied.changed[0].key.table, Table::keys);
}

TEST(ChangeLog, AnErasedValueIsInNoSegmentAndInNoCache) {
    Driver driver = driver_at(newest_level, {.segment_bytes = 200});
    driver.put("key", "<secret>");
    for (int i = 0; i < 20; ++i) driver.put("other", "noise");
    const Revision last_secret = driver.put("key", "<secret>");
    const Revision present = driver.put("key", "public");
    ASSERT_THAT(events_after(driver.machine(), 0, selector_of_key("key")), SizeIs(3));

    EXPECT_EQ(driver.outcome(ErasePast{"key"}), Outcome(PastErased{2}));

    EXPECT_EQ(copies_of(driver, "<secret>"), 0U);
    const auto events = events_after(driver.machine(), 0, selector_of_key("key"));
    ASSERT_THAT(events, SizeIs(1));
    EXPECT_EQ(events[0].revision, present);
    EXPECT_EQ(driver.machine().history_floor(selector_of_key("key").subject, false), last_secret);
    EXPECT_EQ(driver.machine().history_floor(selector_of_key("other").subject, false), 0U);
}

TEST(ChangeLog, ABusyKeyHasFewVersionsButWatchesSeeAllItsRecentChanges) {
    Driver driver = driver_at(newest_level, {.versions_per_key = 3});
    std::vector<Revision> puts;
    puts.reserve(10);
    for (int i = 0; i < 10; ++i) puts.push_back(driver.put("key", std::to_string(i)));

    const Machine& state = driver.machine();
    EXPECT_EQ(state.version_count(), 3U);
    EXPECT_EQ(state.key_at("key", puts[6]).value->value, "6");
    EXPECT_FALSE(state.key_at("key", puts[5]).known);
    EXPECT_THAT(events_after(state, 0, selector_of_key("key")), SizeIs(10));
}

TEST(ChangeLog, ABusyKeyOrLockDoesNotFillTheLog) {
    Driver driver = driver_at(newest_level, {.history_changes = 20,
                                             .versions_per_key = 3,
                                             .retained_history_bytes = 2'000,
                                             .segment_bytes = 500});
    const SessionId session = driver.open();
    for (int i = 0; i < 500; ++i) {
        driver.put("key", "<value>");
        driver.lock("lock", session);
        driver.run(ReleaseLock{.name = "lock", .session = session});
    }

    EXPECT_LT(driver.machine().history(0, SIZE_MAX).size(), 80U);
    EXPECT_LE(driver.machine().globals().history_floor, driver.machine().revision() - 20);
}

TEST(ChangeLog, AValueIsKeptForTheTimeLimitAfterItWasReplaced) {
    Driver driver = driver_at(newest_level, {.version_ms = 1'000});
    const auto put_at = [&driver](DurationMs at, const char* key) {
        return driver.run({.command = PutKey{.key = key}, .reading = {{1, at}}}).revision;
    };
    const Revision first = put_at(1, "key");
    put_at(5'000, "key");

    put_at(5'999, "other");
    EXPECT_NE(driver.machine().key_at("key", first).value, nullptr);
    put_at(6'000, "other");
    EXPECT_FALSE(driver.machine().key_at("key", first).known);
}

TEST(ChangeLog, WatchesStillSeeADeletionWhoseValuesDoNotFit) {
    Driver driver = driver_at(newest_level, {.history_bytes = 1'000, .version_bytes = 8'000});
    for (const char* key : {"big/a", "big/b", "big/c"}) driver.put(key, std::string(9'000, 'v'));
    const Revision before = driver.machine().revision();

    driver.run(DeletePrefix{.key = "big/"});

    EXPECT_EQ(driver.machine().version_bytes(), 0U);
    EXPECT_EQ(driver.machine().globals().history_floor, before);
    EXPECT_THAT(lines(driver.machine().history(before, 9).at(0)->events),
                ElementsAre("0 delete big/a", "1 delete big/b", "2! delete big/c"));
}

TEST(ChangeLog, SheddingFreesRecentValuesOncePerSlot) {
    Driver driver = driver_at(newest_level, {.version_bytes = 128'000, .segment_bytes = 100});
    for (int i = 0; i < 4; ++i) driver.put("key", std::string(2'000, 'v'));
    Machine& state = driver.machine();
    const Entry shed{.command = PinMembers{}, .spares_room = true};

    state.apply(state.slot().next(), shed);
    state.apply(state.slot(), shed);
    EXPECT_EQ(state.version_count(), 2U);
    for (std::size_t slots = state.slots_to_shed(UINT64_MAX); slots > 0; --slots)
        state.apply(state.slot().next(), shed);
    EXPECT_EQ(state.memory().key_history, 0U);
}

TEST(ChangeLog, AWatchOfAQuietPrefixReadsPastABusyOneInBoundedPages) {
    Machine state({.segment_bytes = 4'000}, 8, {{.id = 1}});
    const auto run = [&state](Command command) {
        return state.apply(state.slot().next(), {.command = std::move(command)}).revision;
    };
    run(RaiseLevel{newest_level, 1});
    for (int i = 0; i < 20'000; ++i)
        run(PutKey{.key = (i % 2 == 0 ? "a/" : "z/") + std::to_string(i)});
    const Revision quiet = run(PutKey{.key = "m/1"});
    const Selector selector{{Subject::Kind::key, "m/"}, true};

    const ChangePage first = state.changes_after(0, {&selector, 1}, {.events = 100});

    EXPECT_THAT(first.changes, IsEmpty());
    EXPECT_GT(first.continues_after, 1'000U);
    EXPECT_LT(first.continues_after, 10'000U);
    EXPECT_EQ(events_after(state, 0, selector).at(0).revision, quiet);
    // The segments are indexed now.
    EXPECT_THAT(state.changes_after(0, {&selector, 1}, {.events = 100}).changes, SizeIs(1));
}

TEST(ChangeLog, AStateWithACorruptSegmentIsNotLoaded) {
    Driver driver = driver_at(newest_level);
    driver.put("key", "value");
    const auto loads_with = [&driver](const std::string& open_segment) {
        Globals globals = driver.machine().globals();
        globals.open_segment = open_segment;
        Machine machine({}, 1, {});
        for (const auto& [key, value] : driver.stored()) machine.load({key, value});
        return machine.finish_load(globals);
    };
    const std::string record = driver.machine().globals().open_segment;

    EXPECT_TRUE(loads_with(record));
    EXPECT_FALSE(loads_with(record + record)) << "it is out of order";
    for (std::size_t size = 1; size < record.size(); ++size)
        EXPECT_FALSE(loads_with(record.substr(0, size))) << size;
}

}  // namespace
}  // namespace gavel::statemachine
