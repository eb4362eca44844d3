#pragma once

#include <chrono>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "cli/client/client.h"

// With --once or --every, the grant of `gavel lock` is a run of a job. The cluster decides whether
// a label may run, and records the result that the release reports.
namespace gavel::cli {

class Command;

struct RunOptions {
    std::string label{};
    std::optional<std::chrono::milliseconds> every{};
    std::optional<std::chrono::milliseconds> offset{};
    std::optional<std::uint64_t> attempts{};

    bool is_run() const { return !label.empty() || every; }
    // A run waits out an outage for this long, because a skipped job is worse than a late one.
    std::chrono::milliseconds outage_patience() const;
};

// Adds --once, --every, --offset and --attempts.
void add_run_options(Command& command, RunOptions& options);
// Throws a UsageError unless the options fit together.
void validate_run_options(const RunOptions& options);
// Adds the options to the body of an acquire.
void write_run_options(nlohmann::json& body, const RunOptions& options);

// Says that the cluster cannot record runs.
Failure runs_unsupported();
// Returns whether a member has refused an acquire because it is too old to know runs.
bool is_refusal_of_runs(const Failure& failure);

// Returns whether the cluster shows an exit code for the run with this fencing token.
bool has_recorded_exit_code(Client& client, const std::string& lock, std::uint64_t token);

}  // namespace gavel::cli
