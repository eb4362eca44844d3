#include "statemachine/containers/name_index.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <set>
#include <string>

#include "base/prng.h"

namespace gavel::statemachine {
namespace {

struct NameOfText {
    std::string_view operator()(const std::unique_ptr<std::string>& text) const { return *text; }
};

TEST(NameIndex, FindsWhatASetWouldWhileItGrowsAndShrinks) {
    Prng prng(1);
    NameIndex<std::unique_ptr<std::string>, NameOfText> index;
    std::set<std::string> expected;
    for (int step = 0; step < 200'000; ++step) {
        const std::string name = "app/" + std::to_string(prng.between(0, 30'000));
        const auto* found = index.find(name);
        ASSERT_EQ(found != nullptr, expected.contains(name)) << name;
        if (found == nullptr) {
            index.insert(std::make_unique<std::string>(name));
            expected.insert(name);
        } else if (prng.chance(step < 100'000 ? 20 : 100)) {
            ASSERT_EQ(**found, name);
            index.erase(**found);
            expected.erase(name);
        }
        ASSERT_EQ(index.size(), expected.size());
    }
}

TEST(NameIndex, PrefetchesTheObjectsThatItHolds) {
    NameIndex<std::unique_ptr<std::string>, NameOfText> index;
    for (const char* name : {"a", "b", "c"}) index.insert(std::make_unique<std::string>(name));
    const std::array<std::string_view, 2> names{"c", "a"};

    // Hashes may collide in the few bits that a prefetch compares.
    const auto objects = index.prefetch(names);

    ASSERT_EQ(objects.size(), 2U);
    for (const std::string* object : objects) EXPECT_EQ(index.find(*object)->get(), object);
}

}  // namespace
}  // namespace gavel::statemachine
