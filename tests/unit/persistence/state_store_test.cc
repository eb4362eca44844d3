#include "persistence/state/state_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <map>
#include <set>
#include <thread>

#include "base/prng.h"
#include "proto/codec.h"
#include "statemachine/rows/rows.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::uint64_t state_map = 256ULL << 20;

Row key_row(const std::string& key, const std::string& value, Revision modified = 1) {
    return {{Table::keys, key},
            std::make_shared<const KeyValue>(KeyValue{
                .key = key, .value = value, .created = 1, .modified = modified, .version = 1})};
}

Row gone(Table table, const std::string& key) { return {{table, key}, std::monostate()}; }

class State : public testing::Test {
protected:
    StateStore store(const Identity& owner = sample_identity()) {
        auto opened = StateStore::open({folder.path(), owner, state_map});
        if (!opened) throw std::runtime_error(opened.error().what);
        return std::move(*opened);
    }

    using Rows = std::map<RowKey, std::string>;
    static Rows rows_of(const StateStore& store) {
        Rows rows;
        std::optional<RowKey> last;
        const auto globals = store.load([&](Row row) {
            EXPECT_TRUE(!last || *last < row.key) << "rows come in order";
            last = row.key;
            rows[row.key] = proto::encode(row.value);
        });
        EXPECT_TRUE(globals.has_value()) << globals.error().what;
        return rows;
    }

    ScratchFolder folder;
};

TEST_F(State, ThatIsFreshHoldsNothing) {
    const auto globals = store().load([](const Row&) { FAIL(); });

    ASSERT_TRUE(globals.has_value());
    EXPECT_FALSE(globals->has_value());
}

TEST_F(State, IsAsBeforeAfterAKillDuringACommit) {
    const Row key = key_row("k", "v");
    const Globals before{.slot = {1}, .alpha = 8};
    const Globals after{.slot = {2}, .alpha = 8};
    const std::vector<Row> large{key_row("large", std::string(200'000, 'v'))};
    store().commit(std::vector<Row>{key}, before);

    EXPECT_EXIT(store().commit(large, after, [] { std::raise(SIGKILL); }),
                testing::KilledBySignal(SIGKILL), "");

    EXPECT_EQ(store().load([](const Row&) {}).value(), before);
    EXPECT_EQ(rows_of(store()), (Rows{{key.key, proto::encode(key.value)}}));
    store().commit(large, after);
    EXPECT_TRUE(rows_of(store()).contains(large[0].key));
}

TEST_F(State, GivesBackTheRowsAndTheGlobalsTheyBelongTo) {
    const Globals globals{.slot = {40}, .time = 7, .alpha = 8, .rows_hash = 9};
    const Row session{{Table::sessions, std::string(8, '\1')},
                      std::make_shared<const Session>(Session{.id = 3, .name = "worker"})};
    const Row key = key_row("k", "v");
    store().commit(std::vector<Row>{session, key}, globals);

    const StateStore again = store();

    EXPECT_EQ(rows_of(again), (Rows{{session.key, proto::encode(session.value)},
                                    {key.key, proto::encode(key.value)}}));
    EXPECT_EQ(again.load([](const Row&) {}).value(), globals);
}

// Rows and applied slot change together: whoever looks meanwhile, as after a crash, finds the state
// of one slot.
TEST_F(State, IsAtAnyMomentThatOfOneSlot) {
    StateStore state = store();
    state.commit(std::vector<Row>{key_row("k", "v", 1)}, {.slot = {1}});
    std::atomic<bool> done = false;
    std::thread writer([&] {
        for (Revision slot = 2; slot <= 60; ++slot) {
            state.commit(std::vector<Row>{key_row("k", "v", slot)}, {.slot = {slot}});
        }
        done = true;
    });

    std::set<Revision> seen;
    while (!done) {
        const auto reader = state.snapshot().value();
        const auto row = proto::decode_row(Table::keys, reader->read({}, 1'000)->rows.at(0).value);
        const Revision modified = std::get<Ptr<KeyValue>>(*row)->modified;
        EXPECT_EQ(reader->globals().slot.number, modified);
        seen.insert(modified);
    }
    writer.join();

    EXPECT_GT(seen.size(), 1U);
}

TEST_F(State, GivesKeysAsViews) {
    auto state = store();
    std::vector<Row> rows;
    for (int number = 10'000; number < 15'000; ++number) {
        const std::size_t bytes = number % 100 < 2 ? 9'000 : 10;
        rows.push_back(key_row(std::to_string(number),
                               std::string(bytes, static_cast<char>('a' + number % 26))));
    }
    state.commit(rows, {.slot = {1}});
    std::size_t next = 0;
    std::size_t views = 0;
    const auto expect_next = [&](const KeyView& key) {
        EXPECT_EQ(key, key_view_of(*std::get<Ptr<KeyValue>>(rows.at(next++).value)));
    };

    const auto globals = state.load_prepared([&](statemachine::PreparedRows ready) {
        std::move(ready).drain(
            [&](const statemachine::PackedKey::Owned& key) {
                expect_next(key_view_of(*key->copy()));
                ++views;
            },
            [&](const Row& row, auto) {
                expect_next(key_view_of(*std::get<Ptr<KeyValue>>(row.value)));
            });
    });

    EXPECT_TRUE(globals.has_value());
    EXPECT_EQ(next, 5'000U);
    EXPECT_EQ(views, 5'000U);
}

TEST_F(State, MovesItsAppliedSlotWithoutAnyRow) {
    StateStore state = store();
    state.commit({}, {.slot = {4}});
    state.commit({}, {.slot = {5}});

    EXPECT_EQ(state.load([](const Row&) {}).value()->slot.number, 5U);
}

TEST_F(State, IsAlwaysWhatTheLastCommitLeft) {
    Prng prng(1);
    Rows model;
    std::optional<StateStore> state = store();
    for (Revision applied = 1; applied <= 60; ++applied) {
        std::map<RowKey, Row> changed;
        for (auto left = prng.below(40); left > 0; --left) {
            const std::string key = std::to_string(prng.below(60));
            const auto table = prng.chance(50) ? Table::keys : Table::locks;
            Row row = gone(table, key);
            if (prng.chance(60)) {
                const std::string text(prng.below(3'000), 'x');
                row = key_row(key, text, applied);
                if (table == Table::locks) {
                    row.value = std::make_shared<const Lock>(
                        Lock{.name = key, .delay = static_cast<DurationMs>(applied)});
                }
            }
            row.key.table = table;
            changed.insert_or_assign(row.key, std::move(row));
        }
        std::vector<Row> rows;
        for (const auto& [key, row] : changed) {
            rows.push_back(row);
            if (std::holds_alternative<std::monostate>(row.value)) {
                model.erase(key);
            } else {
                model[key] = proto::encode(row.value);
            }
        }
        state->commit(rows, {.slot = {applied}});
        if (prng.chance(20)) {
            state.reset();
            state = store();
        }
        ASSERT_EQ(rows_of(*state), model) << applied;
    }
}

TEST_F(State, TakesTheLongestKeysAndValues) {
    const std::string name(name_bytes_max, 'n');
    const Row waiter{{Table::waiters, std::string(8, '\0') + name},
                     std::make_shared<const Waiter>(Waiter{.lock = name})};
    const Row value = key_row(name, std::string(value_bytes_max, 'v'));
    StateStore state = store();

    state.commit(std::vector<Row>{waiter, value}, {.slot = {1}});

    EXPECT_EQ(rows_of(state).size(), 2U);
}

// All pieces of a snapshot, one after the other.
std::map<RowKey, std::string> read_all(StateReader& reader, std::size_t bytes) {
    std::map<RowKey, std::string> rows;
    RowKey after{};
    for (;;) {
        const auto piece = reader.read(after, bytes);
        EXPECT_TRUE(piece.has_value()) << piece.error().what;
        std::size_t held = 0;
        for (const auto& row : piece->rows) {
            EXPECT_LT(after, row.key) << "rows come in order";
            EXPECT_LT(held, bytes) << "a piece ends with the row that fills it";
            held += row.key.key.size() + row.value.size();
            after = row.key;
            rows[row.key] = row.value;
        }
        if (piece->last) return rows;
        EXPECT_FALSE(piece->rows.empty());
    }
}

std::vector<Row> many_rows(Prng& prng, Revision applied) {
    std::map<RowKey, Row> rows;
    for (int i = 0; i < 200; ++i) {
        const std::string key = std::to_string(prng.below(1'000));
        Row row = key_row(key, std::string(prng.below(3'000), 'x'), applied);
        if (prng.chance(30)) {
            row = {{Table::locks, key}, std::make_shared<const Lock>(Lock{.name = key})};
        }
        rows.insert_or_assign(row.key, std::move(row));
    }
    std::vector<Row> ordered;
    for (auto& [key, row] : rows) ordered.push_back(std::move(row));
    return ordered;
}

TEST_F(State, IsHandedOnInPiecesAsItWasAtOneSlot) {
    Prng prng(2);
    StateStore state = store();
    state.commit(many_rows(prng, 5), {.slot = {5}});
    const Rows then = rows_of(state);
    const auto reader = state.snapshot().value();
    state.commit(many_rows(prng, 6), {.slot = {6}});

    EXPECT_EQ(reader->globals().slot.number, 5U);
    EXPECT_EQ(read_all(*reader, 1), then) << "row by row";
    EXPECT_EQ(read_all(*reader, 10'000), then);
    EXPECT_EQ(read_all(*reader, 10 << 20), then) << "all at once";
    EXPECT_NE(rows_of(state), then);
}

TEST_F(State, IsHandedOnTableByTableInTheirOrder) {
    const std::vector<Row> rows = {
        {{Table::schemas, "/a"},
         std::make_shared<const Schema>(Schema{.prefix = "a", .text = "{}"})},
        {{Table::quotas, "/a"},
         std::make_shared<const Quota>(Quota{.prefix = "a", .bounds = {.keys = 1}})},
        {{Table::holders, std::string(8, '\1') + "l"},
         std::make_shared<const Holder>(Holder{.lock = "l", .session = 1})}};
    StateStore state = store();
    state.commit(rows, {.slot = {5}});
    const auto reader = state.snapshot().value();

    const auto whole = reader->read({}, 1 << 20);

    ASSERT_EQ(whole->rows.size(), rows.size());
    for (std::size_t i = 0; i < rows.size(); ++i) EXPECT_EQ(whole->rows[i].key, rows[i].key);
    EXPECT_EQ(read_all(*reader, 1), rows_of(state)) << "row by row";
}

TEST_F(State, StaysWholeOverLargeCommitsBesideReaders) {
    StateStore state = store();
    const auto commit = [&](Revision slot) {
        std::vector<Row> rows;
        for (int key = 10'000; key < 15'000; ++key) {
            rows.push_back(key_row(std::to_string(key), std::to_string(slot)));
        }
        state.commit(rows, {.slot = {slot}});
    };
    commit(1);
    const Rows first = rows_of(state);
    auto reader = state.snapshot().value();
    commit(2);
    EXPECT_EQ(read_all(*reader, 1 << 20), first);
    reader.reset();

    std::atomic<bool> is_done = false;
    std::thread other([&] {
        while (!is_done) EXPECT_GT(state.bytes_used(), 0U);
    });
    for (Revision slot = 3; slot < 9; ++slot) commit(slot);
    is_done = true;
    other.join();

    EXPECT_EQ(read_all(*state.snapshot().value(), 1 << 20), rows_of(state));
    EXPECT_EQ(state.snapshot().value()->globals().slot.number, 8U);
}

TEST_F(State, IsHandedOnByOtherThreads) {
    Prng prng(3);
    StateStore state = store();
    state.commit(many_rows(prng, 5), {.slot = {5}});
    const Rows then = rows_of(state);
    std::unique_ptr<StateReader> reader;
    Rows found;

    std::thread([&] { reader = state.snapshot().value(); }).join();
    std::thread([&] { found = read_all(*reader, 1'000); }).join();
    reader.reset();

    EXPECT_EQ(found, then);
}

TEST_F(State, ThatIsFreshOrEmptyIsHandedOnLikewise) {
    StateStore state = store();
    EXPECT_EQ(state.snapshot().value(), nullptr);

    state.commit({}, {.slot = {1}});
    const auto piece = state.snapshot().value()->read({}, 1'000);

    EXPECT_TRUE(piece->last);
    EXPECT_THAT(piece->rows, IsEmpty());
}

TEST_F(State, ThatIsReplacedHoldsWhatReplacedItAndNothingElse) {
    Prng prng(4);
    StateStore state = store();
    state.commit(many_rows(prng, 5), {.slot = {5}});
    EXPECT_EQ(state.replaced(), 0U);
    const Rows then = rows_of(state);
    const auto before = state.snapshot().value();
    const auto rows = many_rows(prng, 90);
    Rows expected;
    for (const auto& row : rows) expected[row.key] = proto::encode(row.value);

    state.replace(rows, {.slot = {90}, .alpha = 8});

    EXPECT_EQ(rows_of(state), expected);
    EXPECT_EQ(state.load([](const Row&) {}).value()->slot.number, 90U);
    EXPECT_EQ(read_all(*before, 1'000), then) << "who reads the old one reads on";
    state.commit(std::vector<Row>{key_row("k", "v", 91)}, {.slot = {91}});
    EXPECT_EQ(state.replaced(), 90U);
}

TEST_F(State, OfAnotherOwnerIsRefused) {
    store().commit({}, {.slot = {1}});
    Identity stranger = sample_identity();
    stranger.incarnation = 1;

    const auto opened = StateStore::open({folder.path(), stranger, state_map});

    EXPECT_THAT(opened.error().what, HasSubstr("but the log in the same data directory does not"));
}

TEST_F(State, IsNotChangedByBeingOpenedAndRead) {
    store().commit(std::vector<Row>{key_row("k", "v")}, {.slot = {1}});
    const std::string before = file_bytes(folder.path() / "state/data.mdb");

    EXPECT_EQ(rows_of(store()).size(), 1U);

    EXPECT_TRUE(file_bytes(folder.path() / "state/data.mdb") == before);
}

}  // namespace
}  // namespace gavel::persistence
