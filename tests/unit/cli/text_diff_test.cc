#include "cli/output/text_diff.h"

#include <gtest/gtest.h>

#include <sstream>

#include "base/prng.h"

namespace gavel::cli {
namespace {

// Each line is one of three letters, so that two texts match in many ways.
std::string random_letter_lines(Prng& prng) {
    std::string text;
    for (auto left = prng.below(20); left > 0; --left) text += {"abc"[prng.below(3)], '\n'};
    return text;
}

std::string patched_letter_lines(const std::string& from, const std::string& diff) {
    std::string text;
    std::size_t used = 0;
    std::istringstream lines(diff);
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("@@ -")) {
            const std::size_t start = 2 * (std::max(std::stoul(line.substr(4)), 1UL) - 1);
            text += from.substr(used, start - used);
            used = start;
            continue;
        }
        if (line[0] != '-') text += {line[1], '\n'};
        if (line[0] == '+') continue;
        EXPECT_EQ(from.at(used), line[1]);
        used += 2;
    }
    return text + from.substr(used);
}

TEST(TextDiff, TurnsTheFirstTextIntoTheSecond) {
    Prng prng(1);
    for (int round = 0; round < 2000; ++round) {
        const std::string from = random_letter_lines(prng);
        const std::string to = random_letter_lines(prng);
        ASSERT_EQ(patched_letter_lines(from, text_diff(from, to)), to) << from;
    }
}

}  // namespace
}  // namespace gavel::cli
