#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "cli/common/json_view.h"
#include "cli/context.h"

// A job is what the cluster remembers of the runs under one lock (docs/jobs.md).
namespace gavel::cli {

class Command;

// Returns the job with its latest runs, or null if the lock has had none.
nlohmann::json read_job(const Context& context, const std::string& lock, std::uint64_t runs_max);

// Prints the result of read_job() for people.
void print_job(const Context& context, JsonView job);

// Adds `jobs` and `forget` to `gavel locks`.
void add_job_commands(Command& group);

}  // namespace gavel::cli
