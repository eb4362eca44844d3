#include "statemachine/access/shared_map.h"

#include <gmock/gmock.h>

#include <map>
#include <vector>

#include "base/prng.h"

namespace gavel::statemachine {
namespace {

using SharedNumbers = SharedMap<std::uint64_t, std::uint64_t>;
using PlainNumbers = std::map<std::uint64_t, std::uint64_t>;

void expect_same_entries(const SharedNumbers& map, const PlainNumbers& model) {
    using Entries = std::vector<SharedNumbers::value_type>;
    EXPECT_EQ(map.size(), model.size());
    EXPECT_EQ(map.empty(), model.empty());
    EXPECT_EQ(Entries(map.begin(), map.end()), Entries(model.begin(), model.end()));
    EXPECT_EQ(
        Entries(std::make_reverse_iterator(map.end()), std::make_reverse_iterator(map.begin())),
        Entries(model.rbegin(), model.rend()));
}

TEST(SharedMap, BehavesLikeAMapAndLeavesItsCopiesUnchanged) {
    constexpr std::uint64_t keys = 1'000;
    Prng prng(1);
    SharedNumbers map;
    PlainNumbers model;
    std::vector<std::pair<SharedNumbers, PlainNumbers>> copies;
    const auto key_at = [](const auto& in, auto at) { return at == in.end() ? keys : at->first; };

    for (std::uint64_t step = 0; step < 4'000; ++step) {
        const std::uint64_t key = prng.below(keys);
        if (prng.chance(70)) {
            map.set(key, model[key] = step);
        } else {
            map.erase(key);
            model.erase(key);
        }
        const std::uint64_t probe = prng.below(keys);
        ASSERT_EQ(key_at(map, map.find(probe)), key_at(model, model.find(probe)));
        ASSERT_EQ(key_at(map, map.lower_bound(probe)), key_at(model, model.lower_bound(probe)));
        ASSERT_EQ(key_at(map, map.upper_bound(probe)), key_at(model, model.upper_bound(probe)));
        if (step % 500 == 0) copies.emplace_back(map, model);
    }
    for (std::uint64_t key = 0; key < keys; ++key) map.erase(key);

    expect_same_entries(map, {});
    for (const auto& [copy, its_model] : copies) expect_same_entries(copy, its_model);
}

TEST(SharedMap, SharesMostEntriesWithItsCopyAfterAChange) {
    SharedNumbers map;
    for (std::uint64_t key = 0; key < 2'000; ++key) map.set(key, key);
    SharedNumbers copy = map;

    copy.set(1'000, 0);

    std::size_t shared = 0;
    for (const auto& entry : map) shared += &entry.second == &copy.at(entry.first) ? 1 : 0;
    EXPECT_GT(shared, 1'800U);
    EXPECT_FALSE(map == copy);
}

}  // namespace
}  // namespace gavel::statemachine
