#include "statemachine/rows/prepared_rows.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <variant>

#include "base/prng.h"
#include "driver.h"
#include "statemachine/keys/keys.h"
#include "statemachine/rows/row_hash.h"
#include "statemachine/rows/rows.h"

namespace gavel::statemachine {
namespace {

TEST(PreparedRows, RestoreTheMachineThatWroteThem) {
    Driver driver;
    const SessionId session = driver.open();
    driver.lock("deploy", session);
    Prng prng(5);
    for (int count = 0; count < 300; ++count) {
        driver.run(PutKey{.key = std::to_string(prng.below(100)),
                          .value = std::to_string(count),
                          .author = prng.chance(50) ? "ann" : "",
                          .session = prng.chance(20) ? session : 0});
    }
    Machine loaded(driver.machine().limits(), driver.machine().globals().alpha, {});

    PreparedRows rows;
    for (const auto& [key, value] : driver.stored()) {
        const auto* whole = std::get_if<Ptr<KeyValue>>(&value);
        if (whole != nullptr && prng.chance(70)) {
            rows.add(key_view_of(**whole));
        } else {
            rows.add({key, value});
        }
        if (prng.chance(5)) loaded.load_prepared(std::exchange(rows, {}));
    }
    loaded.load_prepared(std::move(rows));

    ASSERT_TRUE(loaded.finish_load(driver.machine().globals()));
    loaded.check_invariants();
    EXPECT_EQ(loaded.rows().size(), driver.stored().size());
    for (const Row& row : loaded.rows())
        EXPECT_EQ(row_hash(row.key, row.value), row_hash(row.key, driver.stored().at(row.key)));
    driver.machine() = std::move(loaded);
    driver.run(EndSession{.session = session});  // The driver then checks the session's keys.
}

TEST(PreparedRows, OfMoreKeysThanAreAllIndexedAreFoundAsTheTableShrinks) {
    constexpr std::size_t count = Keys::all_indexed_max + 2;
    Driver driver;
    Globals globals = driver.machine().globals();
    PreparedRows rows;
    for (std::size_t number = 0; number < count; ++number)
        rows.add(KeyView{.key = std::to_string(1'000'000 + number), .version = 1});
    globals.rows_hash = rows.sums().hash;
    driver.machine().load_prepared(std::move(rows));
    ASSERT_TRUE(driver.machine().finish_load(globals));

    driver.put("beyond", "1");
    EXPECT_EQ(driver.outcome(DeletePrefix{.key = "1000000"}), Outcome(PrefixDeleted{1}));
    for (const char* key : {"1000001", "1000002", "1000003"})
        EXPECT_EQ(driver.outcome(DeleteKey{.key = key}), Outcome(KeyDeleted{}));
    driver.put("within", "1");

    for (const char* key : {"beyond", "within", "1000004"})
        EXPECT_NE(driver.machine().key(key), nullptr) << key;
    EXPECT_EQ(driver.machine().key("1000001"), nullptr);
}

}  // namespace
}  // namespace gavel::statemachine
