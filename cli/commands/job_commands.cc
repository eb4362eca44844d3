#include "cli/commands/job_commands.h"

#include <nlohmann/json.hpp>
#include <ostream>

#include "base/hex.h"
#include "cli/arguments/command.h"
#include "cli/client/list_reader.h"
#include "cli/common/duration.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

std::string job_target(const std::string& lock) { return "/v1/runs/" + percent_encode(lock); }

Cell run_result(JsonView run) {
    const std::string state = run["state"].text();
    if (state == "failed") return {"failed with " + run["exit_code"].text(), Tone::bad};
    if (state == "interrupted") return {state, Tone::bad};
    return {state, state == "succeeded" ? Tone::good : Tone::plain};
}

Cell last_success(JsonView job) {
    const std::string time = job["succeeded_at"].exists() ? job["succeeded_at"].text() : "never";
    return job["overdue"].is_true() ? Cell(time + " (overdue)", Tone::bad) : Cell(time);
}

void list_jobs(const Context& context, const std::string& prefix) {
    print_pages(context, {"/v1/runs?prefix=" + percent_encode(prefix), "items"},
                {column("JOB", "name"),
                 duration_column("EVERY", "every"),
                 {"LAST LABEL", [](JsonView job) { return job["last_run"]["label"].text(); }},
                 {"RESULT", [](JsonView job) { return run_result(job["last_run"]); }},
                 column("FAILURES", "failures"),
                 {"LAST SUCCESS", last_success}},
                "name");
}

void forget_job(const Context& context, const std::string& name) {
    print_change(context, request(context, write_call("DELETE", job_target(name))),
                 "forgot the runs of " + name);
}

}  // namespace

nlohmann::json read_job(const Context& context, const std::string& lock, std::uint64_t runs_max) {
    nlohmann::json job;
    auto runs = nlohmann::json::array();
    const auto on_page = [&job](const HttpResponse&, JsonView page) {
        if (job.is_null() && page["runs"].exists()) job = parse_json(page.raw());
    };
    const auto count =
        read_list(context.client(), {job_target(lock) + '?', "runs", runs_max, on_page},
                  [&runs](JsonView run) { runs.push_back(parse_json(run.raw())); });
    // A member of 0.3.0 lacks the route, and also responds with 404.
    if (!count && count.error().status != 404) throw CommandFailure(count.error());
    if (job.is_null()) return job;
    job.erase("next_cursor");
    job["runs"] = std::move(runs);
    return job;
}

void print_job(const Context& context, JsonView job) {
    Table table({"LABEL", "ATTEMPT", "RESULT", "HOST", "TOKEN", "STARTED", "ENDED"});
    const auto runs = job["runs"].elements();
    for (const JsonView run : runs) {
        table.add({run["label"].text(), run["attempt"].text(), run_result(run), run["host"].text(),
                   run["token"].text(), run["started_at"].text(), run["ended_at"].text()});
    }
    context.out << '\n';
    table.print(context);
    if (job["run_count"].number() > runs.size()) {
        context.out << "showing " << runs.size() << " of " << job["run_count"].number()
                    << " runs; --runs shows more\n";
    }
    if (job["every"].exists())
        context.out << "expected every " << printable(brief_duration(job["every"].text())) << "; ";
    context.out << "last success: " << printable(last_success(job).text) << '\n';
}

void add_job_commands(Command& group) {
    auto& jobs = group.add_command(
        "jobs", "List the locks that have run jobs, with the latest run of each",
        {.examples = "gavel locks jobs cron/",
         .footer = "A job is overdue if it has had no success for one and a half periods."});
    jobs.add_option("PREFIX", jobs.runs(list_jobs), "Prefix of the lock names (default: all jobs)");

    auto& forget = group.add_command(
        "forget", "Delete the records of a retired job",
        {.examples = "gavel locks forget nightly-report",
         .footer = "This ends the job's alerts. Afterwards, each of its labels can run again."});
    forget.add_argument("NAME", forget.runs(forget_job), "Name of the job's lock");
}

}  // namespace gavel::cli
