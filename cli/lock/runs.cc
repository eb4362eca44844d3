#include "cli/lock/runs.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/hex.h"
#include "cli/arguments/command.h"
#include "cli/client/api_call.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

// These are the limits of PUT /v1/locks/NAME.
constexpr std::size_t label_bytes_max = 128;
constexpr std::uint64_t attempts_max = 16;
constexpr std::chrono::days period_max{366};

}  // namespace

std::chrono::milliseconds RunOptions::outage_patience() const {
    constexpr std::chrono::milliseconds least = std::chrono::seconds{15};
    constexpr std::chrono::milliseconds most = std::chrono::hours{1};
    // A later request could get the label of the next period.
    return every ? std::clamp(*every / 2, least, most) : most;
}

void add_run_options(Command& command, RunOptions& options) {
    command
        .add_name("--once", options.label,
                  "Run the command on only one host for this label; the others exit with 0")
        ->type_name("LABEL")
        ->check(check_printable);
    auto* every = command.add_duration(
        "--every", options.every,
        "Run the command once in each period of this length, by the cluster's clock",
        std::chrono::seconds{1}, period_max);
    command
        .add_duration("--offset", options.offset,
                      "Start the periods this much later, such as 2h for 02:00 UTC (default: 0s)",
                      std::chrono::seconds{0}, period_max)
        ->needs(every);
    command.add_number(
        "--attempts", options.attempts,
        "Allow this many runs of a label, on all hosts, until one succeeds (default: 1)", 1);
}

void validate_run_options(const RunOptions& options) {
    if (options.label.size() > label_bytes_max)
        throw UsageError{"--once: a label has at most " + std::to_string(label_bytes_max) +
                         " bytes"};
    // After an unquoted variable that is not set, the next option would be the label for ever.
    if (options.label.starts_with("--"))
        throw UsageError{"--once: the label is missing before " + options.label};
    if (options.attempts && !options.is_run())
        throw UsageError{"--attempts requires --once or --every"};
    if (options.attempts > attempts_max)
        throw UsageError{"--attempts must be at most " + std::to_string(attempts_max)};
    if (options.offset && options.offset >= options.every)
        throw UsageError{"--offset must be shorter than --every"};
    for (const auto& duration : {options.every, options.offset}) {
        if (duration && duration->count() % 1000 != 0)
            throw UsageError{"--every and --offset must be whole seconds"};
    }
}

void write_run_options(nlohmann::json& body, const RunOptions& options) {
    if (!options.label.empty()) body["once"] = options.label;
    if (options.every) body["every"] = format_duration(*options.every);
    if (options.offset) body["offset"] = format_duration(*options.offset);
    if (options.attempts) body["attempts"] = *options.attempts;
}

Failure runs_unsupported() {
    return {.status = 409,
            .code = "needs-level",
            .detail =
                "the cluster cannot record runs, so the command was not started; --once and "
                "--every require Gavel 0.4.0 on all members, and then gavel upgrade"};
}

bool is_refusal_of_runs(const Failure& failure) {
    // The values were validated here, so the body is malformed only to a member of 0.3.0.
    return failure.code == "needs-level" || failure.code == "malformed-body";
}

bool has_recorded_exit_code(Client& client, const std::string& lock, std::uint64_t token) {
    const auto job = call_json(client, {.target = "/v1/runs/" + percent_encode(lock)});
    return job && std::ranges::any_of(array_in(*job, "runs"), [token](const nlohmann::json& run) {
               return number_in(run, "token") == token && run.contains("exit_code");
           });
}

}  // namespace gavel::cli
