#include "statemachine/retention/fair_share.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "base/prng.h"
#include "statemachine/retention/history_gaps.h"

namespace gavel::statemachine {
namespace {

using ShareItems = std::set<FairShare::Item>;

// The rule of FairShare, applied to a plain set.
FairShare::Victims victims_by_definition(ShareItems items, std::uint64_t group_weight) {
    FairShare::Victims victims;
    for (;;) {
        const std::size_t depth = victims.prefix.size();
        const auto next_byte = [depth](const FairShare::Item& item) {
            return item.name.size() == depth ? -1 : static_cast<unsigned char>(item.name[depth]);
        };
        std::map<int, std::uint64_t> weights;
        std::uint64_t total = 0;
        for (const auto& item : items) {
            weights[next_byte(item)] += item.weight;
            total += item.weight;
        }
        if (total <= group_weight) break;
        const int heaviest = std::ranges::max_element(weights, {}, [](const auto& one) {
                                 return one.second;
                             })->first;
        std::erase_if(items, [&](const auto& item) { return next_byte(item) != heaviest; });
        if (heaviest < 0) break;
        victims.prefix.push_back(static_cast<char>(heaviest));
    }
    std::uint64_t taken = 0;
    for (auto at = items.begin(); at != items.end() && taken < group_weight / 4; ++at) {
        victims.items.push_back(*at);
        taken += at->weight;
    }
    return victims;
}

std::string random_short_name(Prng& prng) {
    std::string name;
    for (auto length = prng.below(6); length > 0; --length) name += "ab/\xc3"[prng.below(4)];
    return name;
}

// These names share long runs of bytes, and differ or end in the middle of them.
std::string random_name_with_runs(Prng& prng) {
    std::string name;
    for (auto runs = prng.below(4); runs > 0; --runs)
        name.append(prng.chance(85) ? 8 : prng.below(8), prng.chance(80) ? 'a' : 'b');
    return name;
}

void expect_victims_by_definition(std::string (*random_name)(Prng&)) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Prng prng(seed);
        const std::uint64_t group_weight = 8 * seed;
        FairShare share(group_weight);
        std::deque<std::string> names;
        ShareItems items;
        for (Revision age = 1; age <= 600; ++age) {
            const FairShare::Item item{.age = prng.below(age),
                                       .name = names.emplace_back(random_name(prng)),
                                       .serial = age,
                                       .weight = prng.between(1, 12)};
            share.add(item);
            items.insert(item);
            if (prng.chance(70)) continue;

            const auto victims = share.victims();
            const auto expected = victims_by_definition(items, group_weight);
            ASSERT_EQ(victims.prefix, expected.prefix) << "seed " << seed;
            ASSERT_TRUE(victims.items == expected.items) << "seed " << seed;
            const auto removed = prng.chance(50) ? victims.items : std::vector{*items.begin()};
            share.remove_together(removed);
            for (const auto& item : removed) items.erase(item);
        }
    }
}

TEST(FairShare, ChoosesVictimsByItsContentsAlone) {
    expect_victims_by_definition(random_short_name);
}

TEST(FairShare, ChoosesTheSameVictimsAmongNamesWithLongCommonParts) {
    expect_victims_by_definition(random_name_with_runs);
}

Subject key_named(std::string_view name) { return {Subject::Kind::key, name}; }

TEST(HistoryGaps, NeverForgetADiscardedEntry) {
    for (std::size_t limit = 1; limit <= 64; limit *= 2) {
        Prng prng(limit);
        Rows rows;
        Step step{.rows = rows};
        HistoryGaps gaps(HistoryGap::Kind::key_history, limit);
        gaps.start(step, 0);
        std::map<std::string, Revision> discarded;
        for (Revision now = 1; now <= 400; ++now) {
            const std::string name = random_short_name(prng);
            const Revision revision = prng.between(now / 2, now);
            gaps.record(step, exact_pattern(key_named(name)), revision);
            discarded[name] = std::max(discarded[name], revision);

            gaps.check_invariants(now);
            for (const auto& [each, through] : discarded) {
                ASSERT_GE(gaps.floor(exact_pattern(key_named(each))), through);
                ASSERT_GE(gaps.floor(key_named(each.substr(0, each.size() / 2)), true), through);
            }
        }
    }
}

TEST(HistoryGaps, AreMergedWhereTheyAreDensest) {
    Rows rows;
    Step step{.rows = rows};
    HistoryGaps gaps(HistoryGap::Kind::key_history, 64);
    gaps.start(step, 1);
    gaps.record(step, exact_pattern(key_named("teams/a/long/name/1")), 2);
    gaps.record(step, exact_pattern(key_named("teams/a/long/name/2")), 3);

    for (Revision revision = 4; revision < 5'000; ++revision)
        gaps.record(step, exact_pattern(key_named("teams/b/" + std::to_string(revision))),
                    revision);

    EXPECT_EQ(gaps.floor(key_named("teams/b/"), true), 4'999U);
    EXPECT_EQ(gaps.floor(key_named("teams/a/"), true), 3U);
    EXPECT_EQ(gaps.floor(exact_pattern(key_named("teams/a/long/name/1"))), 2U);
    EXPECT_EQ(gaps.floor(key_named("teams/c/"), true), 1U);
}

}  // namespace
}  // namespace gavel::statemachine
