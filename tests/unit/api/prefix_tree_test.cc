#include "api/watch/selections.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "base/prng.h"

namespace gavel::api {
namespace {

TEST(PrefixTree, FindsWhatAComparisonWithEachPrefixFindsAndKeepsNoSpareNodes) {
    Prng prng(5);
    const auto draw = [&] {
        std::string text;
        for (auto length = prng.below(8); length > 0; --length)
            text += "a\xff"[prng.chance(80) ? 0 : 1];
        return text;
    };
    using Held = std::vector<int>;
    PrefixTree<Held> tree;
    std::map<std::string, const Held*> model;
    for (int step = 0; step < 20'000; ++step) {
        const std::string prefix = draw();
        Held& held = tree.at(prefix);
        if (held.empty() && prng.chance(step % 2'000 < 1'000 ? 60 : 3)) {
            held.push_back(step);
            model[prefix] = &held;
        } else {
            held.clear();
            tree.forget(prefix);
            model.erase(prefix);
        }

        const std::string name = draw();
        std::vector<const Held*> found;
        std::vector<const Held*> wanted;
        tree.visit_prefixes_of(name, [&](const Held& each) { found.push_back(&each); });
        for (const auto& [text, each] : model) {
            if (name.starts_with(text)) wanted.push_back(each);
        }
        ASSERT_EQ(found, wanted) << "step " << step;
        ASSERT_LE(tree.nodes(), 2 * model.size());
    }
}

}  // namespace
}  // namespace gavel::api
