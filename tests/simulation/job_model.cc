#include "tests/simulation/job_model.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <iterator>
#include <variant>

#include "statemachine/jobs/jobs.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

namespace {

// Pads each number, so that the bytewise order of the results is the natural order of the labels.
std::string padded_label(const std::string& label) {
    std::string padded;
    for (std::size_t at = 0; at < label.size();) {
        const std::size_t end = std::min(label.find_first_not_of("0123456789", at), label.size());
        if (end > at) padded.append(20 - (end - at), '0').append(label, at, end - at);
        if (end < label.size()) padded += label[end];
        at = end + 1;
    }
    return padded;
}

bool is_lower_label(const std::string& one, const std::string& other) {
    return padded_label(one) < padded_label(other);
}

}  // namespace

void JobModel::check(const Entry& entry, const Applied& applied) {
    if (applied.repeated || machine_.globals().level < job_level) return;
    const auto* acquire = std::get_if<AcquireLock>(&entry.command);
    if (acquire != nullptr) follow_acquire(*acquire, applied);
    if (const auto* command = std::get_if<ForgetJob>(&entry.command))
        forget(*command, applied.outcome);
    for (const auto& event : applied.events) {
        const auto* lock = std::get_if<LockEvent>(&event.body);
        if (lock == nullptr) continue;
        if (lock->change != LockEvent::Change::acquired) {
            end_run(*lock, entry.command);
        } else if (const auto wanted = wanted_.extract({lock->lock, lock->session})) {
            start_run(*lock, wanted.mapped());
        }
    }
    const auto* granted = std::get_if<LockGranted>(&applied.outcome);
    if (acquire != nullptr && granted != nullptr && granted->fresh && acquire->details.run)
        check_response(acquire->name, *acquire->details.run, applied.outcome);

    std::size_t records = 0;
    for (const auto& [lock, job] : jobs_) records += job.recorded.size();
    for (auto& [lock, job] : jobs_) check_records(lock, job, records > machine_.limits().runs);
    check_waiters(entry.command);
}

// ---- Acquires -----------------------------------------------------------------------------------

void JobModel::follow_acquire(const AcquireLock& command, const Applied& applied) {
    const auto* granted = std::get_if<LockGranted>(&applied.outcome);
    const auto* queued = std::get_if<LockQueued>(&applied.outcome);
    const auto* refused = std::get_if<RunRefused>(&applied.outcome);
    if (!command.details.run) return expect(refused == nullptr, "only a run is refused as a run");
    const Party party{command.name, command.session != 0 ? command.session : applied.revision};
    if (wanted_.contains(party)) return;  // A waiter keeps its label and its terms.
    const RunTerms terms = with_label(*command.details.run);
    if (refused != nullptr) check_refusal(command.name, terms, *refused);
    if (queued != nullptr || (granted != nullptr && granted->fresh)) wanted_[party] = terms;
    const bool is_kept_out = queued != nullptr || std::holds_alternative<LockHeld>(applied.outcome);
    expect(!is_kept_out || !is_finished(command.name, terms),
           "a finished label is refused at once");
    if (applied.outcome == Outcome{LimitReached{LimitReached::What::jobs}})
        reached_.count("run refused by the limit of jobs");
}

RunTerms JobModel::with_label(RunTerms terms) const {
    if (!terms.label.empty()) return terms;
    const TimeMs time = machine_.globals().time + std::min<DurationMs>(terms.every / 4, 150'000);
    const TimeMs into = ((time - terms.offset) % terms.every + terms.every) % terms.every;
    const std::chrono::sys_seconds start{std::chrono::seconds((time - into) / 1'000)};
    terms.label = std::format("{:%FT%TZ}", start);
    return terms;
}

void JobModel::check_refusal(const std::string& lock, const RunTerms& terms,
                             const RunRefused& refused) const {
    expect(refused.label == terms.label, "a refusal names the label");
    if (refused.reason == RunRefused::Reason::label_too_old) {
        expect(is_too_old(lock, terms.label), "a label is too old only if a higher one has gone");
        return reached_.count("label too old");
    }
    expect(is_finished(lock, terms), "a label that may still run is not refused");
    const JobRun latest = runs_of(lock, terms.label).back();
    expect(refused.token == latest.token && refused.state == latest.state &&
               refused.exit_code == latest.exit_code,
           "a refusal describes the label's latest run");
    reached_.count(latest.state == RunState::succeeded ? "run skipped after a success"
                                                       : "run skipped after the last attempt");
}

void JobModel::check_response(const std::string& lock, const RunTerms& terms,
                              const Outcome& outcome) const {
    const auto is_run = [&](Token token, const std::string& label) {
        const auto grant = grants_.find({lock, token});
        return grant != grants_.end() && grant->second.label == label &&
               (terms.label.empty() || terms.label == label);
    };
    if (const auto* granted = std::get_if<LockGranted>(&outcome)) {
        expect(is_run(granted->token, granted->label) &&
                   granted->attempt == grants_.at({lock, granted->token}).attempt,
               "a grant names the label and the attempt of its run");
    } else if (const auto* refused = std::get_if<RunRefused>(&outcome)) {
        expect(refused->reason == RunRefused::Reason::label_too_old ||
                   is_run(refused->token, refused->label),
               "a client skips only a label that has been started");
    }
}

// A label that has become too old may wait until it is next. A command that has reached its limit
// of grants delays the lock, and leaves the other waiters to the end of that delay.
void JobModel::check_waiters(const Command& command) {
    const auto* leave = std::get_if<LeaveQueue>(&command);
    std::erase_if(wanted_, [&](const auto& wanted) {
        const auto& [party, terms] = wanted;
        const auto& [lock, session] = party;
        const bool is_old = is_too_old(lock, terms.label);
        if (!is_old && !is_finished(lock, terms)) return machine_.place(lock, session) == 0;
        if (machine_.place(lock, session) != 0) {
            const auto row = machine_.lock(lock).value().lock;
            expect(is_old || (row != nullptr && row->delay == 1),
                   "no waiter is left behind for a finished label");
            return false;
        }
        if (leave != nullptr && leave->session == session) return true;
        turned_away_[party] = machine_.revision();
        reached_.count("waiter turned away with its label");
        return true;
    });
}

bool JobModel::was_turned_away(const std::string& lock, SessionId session, Revision at) const {
    const auto found = turned_away_.find({lock, session});
    return found != turned_away_.end() && found->second == at;
}

// ---- Runs ---------------------------------------------------------------------------------------

void JobModel::start_run(const LockEvent& event, const RunTerms& terms) {
    expect(!is_finished(event.lock, terms),
           "a label starts neither after a success nor more often than its attempts allow");
    expect(!is_too_old(event.lock, terms.label), "a label that is too old does not start");
    const JobRun run{.lock = event.lock,
                     .token = event.token,
                     .label = terms.label,
                     .attempt = runs_of(event.lock, terms.label).size() + 1,
                     .session = event.session,
                     .started_at = machine_.globals().time};
    Job& job = jobs_[event.lock];
    job.runs.push_back(run);
    job.recorded.push_back(run.token);
    grants_[{run.lock, run.token}] = run;
    reached_.count(run.attempt == 1 ? "run started" : "run attempted again");
    if (run.label.ends_with('Z')) reached_.count("run labelled with its period");
}

void JobModel::end_run(const LockEvent& event, const Command& command) {
    const auto found = jobs_.find(event.lock);
    if (found == jobs_.end() || found->second.runs.empty()) return;
    Job& job = found->second;
    JobRun& run = job.runs.back();
    if (run.token != event.token || run.state != RunState::running) return;
    const auto* release = std::get_if<ReleaseLock>(&command);
    const bool reports = release != nullptr && release->name == event.lock && !release->force;
    if (reports && release->was_not_started) {
        std::erase(job.recorded, run.token);
        job.runs.pop_back();
        return reached_.count("run undone");
    }
    run.ended_at = machine_.globals().time;
    if (!reports || !release->exit_code) {
        run.state = RunState::interrupted;
        return reached_.count("run interrupted");
    }
    run.exit_code = *release->exit_code;
    run.state = run.exit_code == 0 ? RunState::succeeded : RunState::failed;
    reached_.count(run.exit_code == 0 ? "run succeeded" : "run failed");
}

void JobModel::forget(const ForgetJob& command, const Outcome& outcome) {
    const auto job = jobs_.find(command.lock);
    const bool has_runs = job != jobs_.end() && !job->second.recorded.empty();
    expect(!has_runs || !std::holds_alternative<RuleNotFound>(outcome), "a job with runs is found");
    if (!std::holds_alternative<Done>(outcome)) return;
    expect(!has_runs || job->second.runs.back().state != RunState::running,
           "a job is not forgotten while it runs");
    expect(machine_.jobs().find(command.lock) == nullptr, "a forgotten job is gone");
    jobs_.erase(command.lock);
    reached_.count("job forgotten");
}

// The model does not predict which records are discarded. It checks that there was a reason, and
// from then on treats their labels as too old.
void JobModel::check_records(const std::string& lock, Job& job, bool is_table_full) {
    const auto records = machine_.jobs().runs(lock, 0, SIZE_MAX);
    const bool is_full = is_table_full || job.recorded.size() > machine_.limits().runs_per_job;
    const auto run_with = [&job](Token token) -> const JobRun& {
        return *std::ranges::lower_bound(job.runs, token, {}, &JobRun::token);
    };
    auto record = records.rbegin();
    std::erase_if(job.recorded, [&](Token token) {
        const JobRun& run = run_with(token);
        if (record != records.rend() && (*record)->token == token) {
            JobRun stored = **record++;
            stored.host = stored.identity = "";
            expect(stored == run, "a record agrees with the grant and the release of its run");
            return false;
        }
        expect(is_full && run.state != RunState::running, "a record is discarded only for space");
        if (!job.highest_discarded || is_lower_label(*job.highest_discarded, run.label))
            job.highest_discarded = run.label;
        reached_.count(is_table_full ? "run discarded from a full table" : "run discarded");
        return true;
    });
    expect(record == records.rend(), "every record is that of a grant");
    expect(records.size() <= machine_.limits().runs_per_job + run_attempts_max,
           "the records of a job are bounded");
}

std::vector<JobRun> JobModel::runs_of(const std::string& lock, const std::string& label) const {
    std::vector<JobRun> runs;
    if (const auto job = jobs_.find(lock); job != jobs_.end()) {
        std::ranges::copy_if(job->second.runs, std::back_inserter(runs),
                             [&label](const JobRun& run) { return run.label == label; });
    }
    return runs;
}

bool JobModel::is_finished(const std::string& lock, const RunTerms& terms) const {
    const auto runs = runs_of(lock, terms.label);
    return runs.size() >= terms.attempts ||
           std::ranges::contains(runs, RunState::succeeded, &JobRun::state);
}

bool JobModel::is_too_old(const std::string& lock, const std::string& label) const {
    const auto found = jobs_.find(lock);
    if (found == jobs_.end()) return false;
    const Job& job = found->second;
    if (!job.highest_discarded || is_lower_label(*job.highest_discarded, label)) return false;
    return std::ranges::none_of(runs_of(lock, label), [&job](const JobRun& run) {
        return std::ranges::contains(job.recorded, run.token);
    });
}

}  // namespace gavel::simulation
