#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "tests/simulation/reached.h"
#include "tests/simulation/schedule.h"

namespace gavel::simulation {

// The progress of a campaign. A long campaign saves it in a file and resumes from there, whatever
// stopped it. A seed that fails is recorded and skipped.
struct Progress {
    std::uint64_t first{};
    std::uint64_t count{};
    std::uint64_t done{};
    Time simulated{};
    std::chrono::nanoseconds took{};
    Reached reached{};
    std::map<std::uint64_t, std::string> failures{};  // The map is indexed by seed.
};

std::string text_of(const Progress& progress);

// Loads the progress from the file, if it exists. Returns an error if the file is corrupt, or
// belongs to other seeds or to another commit, at which a seed gives a different run.
std::optional<std::string> resume(Progress& progress, const std::string& file);

// Replaces the file atomically. Returns false if it cannot be written.
bool save(const Progress& progress, const std::string& file);

}  // namespace gavel::simulation
