#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/prng.h"
#include "statemachine/containers/name_index.h"

namespace gavel::statemachine {
namespace {

TEST(NamedTable, FindsAndOrdersAsAMapWould) {
    Prng prng(1);
    NamedTable<int> table;
    std::map<std::string, int> expected;
    for (int step = 0; step < 50'000; ++step) {
        const std::string name = "jobs/" + std::to_string(prng.between(0, 5'000));
        const auto found = table.find(name);
        ASSERT_EQ(found != table.end(), expected.contains(name)) << name;
        ASSERT_TRUE(std::as_const(table).find(name) == found);
        if (found != table.end() && prng.chance(40)) {
            table.erase(found);
            expected.erase(name);
        } else {
            ASSERT_EQ(++table.find_or_add(name)->second, ++expected[name]);
        }
    }
    EXPECT_TRUE(std::equal(table.begin(), table.end(), expected.begin(), expected.end()));
}

}  // namespace
}  // namespace gavel::statemachine
