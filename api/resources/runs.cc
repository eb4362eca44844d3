// Jobs and the records of their runs. A run starts and ends with its lock, in lock_changes.cc.

#include "api/resources/runs.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>
#include <variant>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "api/run_state.h"
#include "api/watch/event_text.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/clocks.h"
#include "statemachine/jobs/jobs.h"

namespace gavel::api {
namespace {

using statemachine::Job;
using statemachine::JobRun;
using statemachine::Machine;
using statemachine::RunState;

constexpr std::size_t runs_page_default = 20;

// `before` is a fencing token, or 0 to start with the newest run.
JobView view_of_job(const Machine& state, const Call& call, const statemachine::Ptr<Job>& job,
                    statemachine::Token before, std::size_t limit) {
    if (job == nullptr) return {};
    return {.job = job,
            .runs = state.jobs().runs(job->lock, before, limit),
            .run_count = state.jobs().run_count(job->lock),
            .now = date_at(state.globals(), call.services.gateway.time())};
}

void write_run(JsonWriter& json, const JobRun& run) {
    static_assert(fields_of<JobRun> == 11);
    json.open('{').number("token", run.token).text("label", run.label);
    json.number("attempt", run.attempt).text("host", run.host);
    json.text("session", session_id(run.session));
    write_identity(json, run.identity);
    json.text("started_at", format_time(run.started_at));
    if (run.state != RunState::running) json.text("ended_at", format_time(run.ended_at));
    write_run_state(json, run.state, run.exit_code);
    json.close('}');
}

// Leaves the object open.
void write_job(JsonWriter& json, const JobView& view) {
    static_assert(fields_of<Job> == 9);
    using std::chrono::milliseconds;
    const Job& job = *view.job;
    json.open('{').text("name", job.lock);
    if (job.every != 0) json.text("every", format_duration(milliseconds(job.every)));
    if (job.offset != 0) json.text("offset", format_duration(milliseconds(job.offset)));
    json.number("attempts", job.attempts).text("created_at", format_time(job.created_at));
    if (job.succeeded_at != 0) json.text("succeeded_at", format_time(job.succeeded_at));
    json.number("failures", job.failures).flag("overdue", view.is_overdue());
    json.number("run_count", view.run_count);
}

Problem job_not_found(const Call& call) {
    return {ProblemCode::job_not_found, "no run of the lock '" + call.name + "' is recorded"};
}

// The view has one run more than `limit` if there is a next page.
Response job_response(const Call& call, const JobView& view, std::size_t limit) {
    if (view.job == nullptr) return problem_response(call, job_not_found(call));
    JsonWriter json;
    write_job(json, view);
    json.number("revision", call.revision).key("runs").open('[');
    const std::size_t count = std::min(limit, view.runs.size());
    for (std::size_t i = 0; i < count; ++i) write_run(json, *view.runs[i]);
    const bool has_more = view.runs.size() > count;
    return end_page(json, call, has_more ? std::to_string(view.runs[count - 1]->token) : "");
}

struct JobList {
    std::vector<JobView> views{};  // It has one more than the page, if there are more.
    bool is_partial{};

    std::size_t bytes() const { return bytes_to_tell(views); }
};

Response jobs_response(const Call& call, const JobList& list, std::size_t limit) {
    JsonWriter json;
    json.open('{').number("revision", call.revision).key("items").open('[');
    const std::size_t count = std::min(limit, list.views.size());
    for (std::size_t i = 0; i < count; ++i) {
        const JobView& view = list.views[i];
        write_job(json, view);
        if (!view.runs.empty()) write_run(json.key("last_run"), *view.runs.front());
        json.close('}');
    }
    const bool has_more = list.views.size() > count;
    return mark_partial_if(
        list.is_partial,
        end_page(json, call, has_more ? place_of_name(list.views[count - 1].job->lock) : ""));
}

Response forgotten_response(const Call& call, const core::Executed& executed) {
    if (std::holds_alternative<statemachine::RuleNotFound>(executed.outcome))
        return problem_response(call, refusal(call, executed, job_not_found(call)));
    if (!std::holds_alternative<statemachine::Done>(executed.outcome))
        return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.open('{').flag("forgotten", true).number("revision", executed.revision).close('}');
    return json_response(200, json.take());
}

}  // namespace

bool JobView::is_overdue() const {
    const statemachine::TimeMs since = job->succeeded_at != 0 ? job->succeeded_at : job->created_at;
    return job->every != 0 && now - since > job->every + job->every / 2;
}

std::size_t JobView::bytes() const {
    std::size_t sum = job != nullptr ? job->lock.size() : 0;
    for (const auto& run : runs) sum += item_bytes + run->label.size() + run->host.size();
    return sum;
}

std::vector<JobView> readable_jobs(const Machine& state, const Call& call,
                                   const std::string& prefix, const std::string& after,
                                   std::size_t limit) {
    const auto rights = rights_in(state, call.auth);
    std::vector<JobView> views;
    for (const auto& [text, is_prefix] :
         rights->scope(statemachine::Realm::locks, statemachine::verb::read, prefix)) {
        if (views.size() == limit) break;
        for (const auto& job :
             state.jobs().list(text, after, is_prefix ? limit - views.size() : 1)) {
            if (is_prefix || job->lock == text)
                views.push_back(view_of_job(state, call, job, 0, 1));
        }
    }
    return views;
}

void get_job(const CallPtr& call) {
    const auto asked = page(*call);
    if (!asked) return respond(call, asked.error());
    const statemachine::Token before = parse_number(asked->after).value_or(0);
    if (!asked->after.empty() && before == 0) return respond(call, foreign_cursor());
    const std::size_t limit =
        call->parameters.find("limit") != nullptr ? asked->limit : runs_page_default;
    read(
        call,
        [call, before, limit](const Machine& state) {
            return view_of_job(state, *call, state.jobs().find(call->name), before, limit + 1);
        },
        [limit](const Call& back, const JobView& view) { return job_response(back, view, limit); });
}

void list_jobs(const CallPtr& call) {
    using statemachine::Realm;
    namespace verb = statemachine::verb;
    RequestReader request(*call);
    const std::string prefix = request.text("prefix", check_lock_prefix).value_or("");
    const Page asked = request.take(page_of_names(*call, prefix));
    if (request.problem()) return respond(call, *request.problem());
    const auto take = [call, prefix, asked](const Machine& state) {
        return JobList{readable_jobs(state, *call, prefix, asked.after, asked.limit + 1),
                       !rights_in(state, call->auth)->allows_all(Realm::locks, verb::read, prefix)};
    };
    const auto render = [limit = asked.limit](const Call& back, const JobList& list) {
        return jobs_response(back, list, limit);
    };
    require_rights(call, {{statemachine::Permission::Kind::some, Realm::locks, verb::read, prefix}},
                   [take, render](const CallPtr& allowed) { read(allowed, take, render); });
}

void forget_job(const CallPtr& call) {
    static_assert(fields_of<statemachine::ForgetJob> == 1);
    execute(call, statemachine::ForgetJob{call->name}, forgotten_response);
}

}  // namespace gavel::api
