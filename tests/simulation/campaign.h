#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/progress.h"
#include "tests/simulation/reached.h"
#include "tests/simulation/settings.h"

namespace gavel::simulation {

struct RunResult {
    std::optional<std::string> failure{};
    std::uint64_t trace_hash{};
    std::uint64_t trace_lines{};
    Time simulated{};
    Reached reached{};
};

// One run, from start to verdict. `print` writes its trace to standard output.
RunResult run(const Settings& settings, bool print = false);

// Runs all seeds that are left, and says on standard output what was reached and which failed.
// `file` keeps how far it came. True: every seed passed, and everything that a campaign of this
// size has to reach was reached.
bool run_campaign(Progress progress, const std::optional<std::string>& file);
bool run_until_one_fails(Progress progress);

// What a campaign has to reach, if it is large, and did not.
std::vector<std::string> never_reached(const Reached& reached);

}  // namespace gavel::simulation
