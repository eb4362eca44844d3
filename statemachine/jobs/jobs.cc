#include "statemachine/jobs/jobs.h"

#include <algorithm>
#include <iterator>
#include <memory>

#include "base/invariant.h"
#include "statemachine/access/registry.h"
#include "statemachine/jobs/labels.h"
#include "statemachine/rows/row_hash.h"
#include "statemachine/step.h"

namespace gavel::statemachine {
namespace {

const RunTerms& run_terms_of(const LockDetails& details) {
    invariant(details.run.has_value(), "only the waits and holds of runs concern a job");
    return *details.run;
}

auto waiting_run_key(const Waiter& waiter) {
    const RunTerms& terms = run_terms_of(waiter.details);
    return std::tuple(terms.label, terms.attempts, waiter.place);
}

}  // namespace

bool Jobs::ByLabel::operator()(const Ptr<JobRun>& left, const Ptr<JobRun>& right) const {
    if (left->label == right->label) return left->attempt < right->attempt;
    return std::is_lt(compare_labels(left->label, right->label));
}

bool Jobs::ByLabel::operator()(const Ptr<JobRun>& run, std::string_view label) const {
    return std::is_lt(compare_labels(run->label, label));
}

bool Jobs::ByLabel::operator()(std::string_view label, const Ptr<JobRun>& run) const {
    return std::is_lt(compare_labels(label, run->label));
}

Ptr<JobRun> Jobs::Entry::newest() const {
    return by_token.empty() ? nullptr : by_token.rbegin()->second;
}

Ptr<JobRun> Jobs::Entry::latest_of(std::string_view label) const {
    const auto next = by_label.upper_bound(label);
    if (next == by_label.begin()) return nullptr;
    const Ptr<JobRun>& run = *std::prev(next);
    return run->label == label ? run : nullptr;
}

bool Jobs::Entry::has_several_labels() const {
    return !by_label.empty() && (*by_label.begin())->label != (*by_label.rbegin())->label;
}

bool Jobs::Entry::is_unused() const {
    return by_token.empty() && waiters.empty() && job->forgotten.empty();
}

// ---- Queries ------------------------------------------------------------------------------------

const Jobs::Entry* Jobs::entry_of(std::string_view name) const {
    const auto found = jobs_.find(name);
    return found == jobs_.end() ? nullptr : &found->second;
}

Ptr<Job> Jobs::find(std::string_view name) const {
    const Entry* entry = entry_of(name);
    return entry != nullptr ? entry->job : nullptr;
}

std::vector<Ptr<Job>> Jobs::list(std::string_view prefix, std::string_view after,
                                 std::size_t limit) const {
    std::vector<Ptr<Job>> found;
    auto next = after < prefix ? jobs_.lower_bound(prefix) : jobs_.upper_bound(after);
    for (; next != jobs_.end() && found.size() < limit && next->first.starts_with(prefix); ++next)
        found.push_back(next->second.job);
    return found;
}

std::vector<Ptr<JobRun>> Jobs::runs(std::string_view name, Token before, std::size_t limit) const {
    std::vector<Ptr<JobRun>> found;
    const Entry* entry = entry_of(name);
    if (entry == nullptr) return found;
    auto next = before == 0 ? entry->by_token.end() : entry->by_token.lower_bound(before);
    while (next != entry->by_token.begin() && found.size() < limit)
        found.push_back((--next)->second);
    return found;
}

std::size_t Jobs::run_count(std::string_view name) const {
    const Entry* entry = entry_of(name);
    return entry != nullptr ? entry->by_token.size() : 0;
}

Ptr<JobRun> Jobs::running(std::string_view name) const {
    const Entry* entry = entry_of(name);
    const Ptr<JobRun> newest = entry != nullptr ? entry->newest() : nullptr;
    return newest && newest->state == RunState::running ? newest : nullptr;
}

// ---- Decisions ----------------------------------------------------------------------------------

std::optional<RunRefused> Jobs::refusal(std::string_view name, const RunTerms& terms) const {
    const Entry* entry = entry_of(name);
    if (entry == nullptr) return std::nullopt;
    const Ptr<JobRun> latest = entry->latest_of(terms.label);
    if (!latest) {
        if (std::is_gt(compare_labels(terms.label, entry->job->forgotten))) return std::nullopt;
        return RunRefused{.reason = RunRefused::Reason::label_too_old, .label = terms.label};
    }
    if (latest->state != RunState::succeeded && latest->attempt < terms.attempts)
        return std::nullopt;
    return RunRefused{.reason = RunRefused::Reason::already_run,
                      .state = latest->state,
                      .token = latest->token,
                      .exit_code = latest->exit_code,
                      .label = terms.label};
}

LockGranted Jobs::grant_of(const Holder& holder, bool is_fresh, SessionId opened_session) const {
    LockGranted granted{
        .token = holder.token, .since = holder.since, .fresh = is_fresh, .session = opened_session};
    if (const Ptr<JobRun> run = holder.details.run ? running(holder.lock) : nullptr) {
        granted.label = run->label;
        granted.attempt = run->attempt;
    }
    return granted;
}

// Only the start or end of the newest run can have used up a label, and no further run starts
// until this function returns nothing. A label that has become too old is found at the front.
std::optional<Jobs::RefusedWait> Jobs::next_refused(const Waiter& first) const {
    const Entry* entry = entry_of(first.lock);
    if (entry == nullptr) return std::nullopt;
    if (first.details.run) {
        if (auto refused = refusal(first.lock, *first.details.run))
            return RefusedWait{first.place, *std::move(refused)};
    }
    const Ptr<JobRun> newest = entry->newest();
    if (!newest) return std::nullopt;
    // If any waiter for the label is refused, the one that allows the fewest attempts is.
    const auto strictest = entry->waiters.lower_bound({newest->label, 0, 0});
    if (strictest == entry->waiters.end()) return std::nullopt;
    const auto& [label, attempts, place] = *strictest;
    if (label != newest->label) return std::nullopt;
    auto refused = refusal(first.lock, {.label = label, .attempts = attempts});
    if (!refused) return std::nullopt;
    return RefusedWait{place, *std::move(refused)};
}

std::optional<LimitReached> Jobs::exceeded_limit(const Step& step, std::string_view name) const {
    if (jobs_.contains(name)) return std::nullopt;
    if (jobs_.size() >= limits_.jobs) return LimitReached{LimitReached::What::jobs};
    if (step.rights == nullptr) return std::nullopt;
    const auto share = shares_.find(step.owner());
    const std::size_t owned = share != shares_.end() ? share->second.jobs : 0;
    if (const std::uint64_t own_max = step.allowance().locks; own_max != 0 && owned >= own_max)
        return LimitReached{LimitReached::What::own_locks};
    // A limit of locks is often above that of all jobs, so this rule leaves room for others.
    if (!step.rights->is_operator() && owned >= limits_.jobs - jobs_.size())
        return LimitReached{LimitReached::What::jobs};
    return std::nullopt;
}

// ---- Changes ------------------------------------------------------------------------------------

void Jobs::add_waiter(Step& step, const Waiter& waiter) {
    open(step, waiter.lock, run_terms_of(waiter.details)).waiters.insert(waiting_run_key(waiter));
}

void Jobs::remove_waiter(const Waiter& waiter) {
    existing(waiter.lock).waiters.erase(waiting_run_key(waiter));
}

void Jobs::start(Step& step, const Holder& holder, std::string_view host, IdentityId identity) {
    const RunTerms& terms = run_terms_of(holder.details);
    invariant(!refusal(holder.lock, terms), "a label gets no more runs than it is allowed");
    Entry& entry = open(step, holder.lock, terms);
    Job job = *entry.job;
    // A run that is started by hand has no period, and must not end the alert for a missed run.
    if (terms.every != 0) {
        job.every = terms.every;
        job.offset = terms.offset;
    }
    job.attempts = terms.attempts;
    store(step, entry, std::move(job));

    const Ptr<JobRun> previous = entry.latest_of(terms.label);
    const auto rights = identity != anonymous_id ? registry_.state()->rights_of(identity) : nullptr;
    add_run(step, entry,
            {.lock = holder.lock,
             .token = holder.token,
             .label = terms.label,
             .attempt = previous ? previous->attempt + 1 : 1,
             .session = holder.session,
             .host = std::string(host),
             .identity = rights ? rights->identity().name : std::string(),
             .started_at = step.time});

    while (entry.by_token.size() > limits_.runs_per_job && entry.has_several_labels())
        discard_lowest_label(step, entry);
    while (Entry* largest = next_to_reduce()) discard_lowest_label(step, *largest);
}

void Jobs::end(Step& step, const Holder& holder, const ReleaseLock* release) {
    Entry& entry = existing(holder.lock);
    JobRun run = *entry.by_token.at(holder.token);
    remove_run(step, entry, holder.token);
    const auto exit_code = release != nullptr ? release->exit_code : std::nullopt;
    if (release != nullptr && release->was_not_started && !exit_code) return;

    Job job = *entry.job;
    run.ended_at = step.time;
    run.exit_code = exit_code.value_or(0);
    if (exit_code == 0U) {
        run.state = RunState::succeeded;
        job.succeeded_at = step.time;
        job.failures = 0;
    } else {
        run.state = exit_code ? RunState::failed : RunState::interrupted;
        ++job.failures;
    }
    add_run(step, entry, std::move(run));
    store(step, entry, std::move(job));
}

void Jobs::remove_if_unused(Step& step, std::string_view name) {
    const auto found = jobs_.find(name);
    if (found != jobs_.end() && found->second.is_unused()) remove(step, found->second);
}

Outcome Jobs::forget(Step& step, const ForgetJob& command) {
    if (!jobs_.contains(command.lock)) return RuleNotFound{};
    if (const auto run = running(command.lock))
        return LockHeld{.holder = run->session, .token = run->token};
    Entry& entry = existing(command.lock);
    if (!entry.waiters.empty()) return LockHeld{};
    remove(step, entry);
    return Done{};
}

Jobs::Entry& Jobs::existing(std::string_view name) {
    const auto found = jobs_.find(name);
    invariant(found != jobs_.end(), "a job exists while it runs or has waiters");
    return found->second;
}

Jobs::Entry& Jobs::open(Step& step, const std::string& name, const RunTerms& terms) {
    Entry& entry = jobs_[name];
    if (entry.job) return entry;
    store(step, entry,
          {.lock = name,
           .every = terms.every,
           .offset = terms.offset,
           .attempts = terms.attempts,
           .created_at = step.time,
           .owner = step.owner()});
    ++shares_[step.owner()].jobs;
    return entry;
}

void Jobs::store(Step& step, Entry& entry, Job job) {
    if (entry.job && *entry.job == job) return;
    RowKey row = job_row(job.lock);
    const RowMeasure replaced = entry.job ? measure_row(row, entry.job) : RowMeasure{};
    entry.job = std::make_shared<const Job>(std::move(job));
    step.rows.put(std::move(row), entry.job, replaced);
}

void Jobs::remove(Step& step, Entry& entry) {
    while (!entry.by_token.empty()) remove_run(step, entry, entry.by_token.begin()->first);
    const Ptr<Job> job = entry.job;
    RowKey row = job_row(job->lock);
    const RowMeasure measure = measure_row(row, job);
    step.rows.erase(std::move(row), measure);
    if (--shares_.at(job->owner).jobs == 0) shares_.erase(job->owner);
    jobs_.erase(job->lock);
}

void Jobs::add_run(Step& step, Entry& entry, JobRun run) {
    const auto added = std::make_shared<const JobRun>(std::move(run));
    Share& share = shares_.at(entry.job->owner);
    share.reducible.erase({entry.by_token.size(), added->lock});
    entry.by_token.emplace(added->token, added);
    entry.by_label.insert(added);
    if (entry.has_several_labels()) share.reducible.emplace(entry.by_token.size(), added->lock);
    ++share.runs;
    ++run_count_;
    step.rows.put(run_row(*added), added);
}

void Jobs::remove_run(Step& step, Entry& entry, Token token) {
    const Ptr<JobRun> removed = entry.by_token.at(token);
    Share& share = shares_.at(entry.job->owner);
    share.reducible.erase({entry.by_token.size(), removed->lock});
    entry.by_token.erase(token);
    entry.by_label.erase(removed);
    if (entry.has_several_labels()) share.reducible.emplace(entry.by_token.size(), removed->lock);
    --share.runs;
    --run_count_;
    RowKey row = run_row(*removed);
    const RowMeasure measure = measure_row(row, removed);
    step.rows.erase(std::move(row), measure);
}

// All runs of the label go together, or it would get further attempts. The label of the newest run
// stays, because that run may be running.
void Jobs::discard_lowest_label(Step& step, Entry& entry) {
    auto lowest = entry.by_label.begin();
    if ((*lowest)->label == entry.newest()->label)
        lowest = entry.by_label.upper_bound(std::string_view((*lowest)->label));
    const std::string label = (*lowest)->label;
    while (const Ptr<JobRun> run = entry.latest_of(label)) remove_run(step, entry, run->token);
    if (std::is_lteq(compare_labels(label, entry.job->forgotten))) return;
    Job job = *entry.job;
    job.forgotten = label;
    store(step, entry, std::move(job));
}

// While there are too many runs, this returns the largest job of the identity with the most runs.
// It prefers the jobs that have more runs than each job would get if all were equal.
Jobs::Entry* Jobs::next_to_reduce() {
    if (run_count_ <= limits_.runs) return nullptr;
    const auto weight = [this](const Shares::value_type& owned) {
        const Share& share = owned.second;
        const std::size_t largest = share.reducible.empty() ? 0 : share.reducible.rbegin()->first;
        return std::tuple(largest > limits_.runs / limits_.jobs, largest > 0, share.runs);
    };
    const Share& heaviest = std::ranges::max_element(shares_, {}, weight)->second;
    return heaviest.reducible.empty() ? nullptr : &existing(heaviest.reducible.rbegin()->second);
}

// ---- Rows ---------------------------------------------------------------------------------------

void Jobs::load(Ptr<Job> job) {
    Entry& entry = jobs_[job->lock];
    entry.job = std::move(job);
}

void Jobs::load(const Ptr<JobRun>& run) {
    Entry& entry = jobs_[run->lock];
    entry.by_token.emplace(run->token, run);
    entry.by_label.insert(run);
    ++run_count_;
}

bool Jobs::finish_load() {
    for (const auto& [name, entry] : jobs_) {
        if (!entry.job || entry.by_label.size() != entry.by_token.size()) return false;
    }
    shares_ = count_shares();
    return true;
}

bool Jobs::load(const Waiter& waiter) {
    if (!jobs_.contains(waiter.lock)) return false;
    existing(waiter.lock).waiters.insert(waiting_run_key(waiter));
    return true;
}

void Jobs::append_rows(std::vector<Row>& rows) const {
    for (const auto& [name, entry] : jobs_) {
        rows.emplace_back(job_row(name), entry.job);
        for (const auto& [token, run] : entry.by_token) rows.emplace_back(run_row(*run), run);
    }
}

Jobs::Shares Jobs::count_shares() const {
    Shares shares;
    for (const auto& [name, entry] : jobs_) {
        Share& share = shares[entry.job->owner];
        ++share.jobs;
        share.runs += entry.by_token.size();
        if (entry.has_several_labels()) share.reducible.emplace(entry.by_token.size(), name);
    }
    return shares;
}

void Jobs::check_invariants() const {
    std::size_t counted = 0;
    for (const auto& [name, entry] : jobs_) {
        invariant(!entry.is_unused(), "a job has runs or waiters");
        invariant(entry.by_label.size() == entry.by_token.size(), "each run has one label");
        invariant(entry.by_token.size() <= limits_.runs_per_job || !entry.has_several_labels(),
                  "a job has no more runs than allowed");
        const JobRun* previous = nullptr;
        for (const Ptr<JobRun>& run : entry.by_label) {
            const bool is_retry = previous != nullptr && previous->label == run->label;
            invariant(run->attempt == (is_retry ? previous->attempt + 1 : 1),
                      "a label has all its attempts");
            invariant(!is_retry || previous->state != RunState::succeeded,
                      "no run follows a success of its label");
            invariant(run->state != RunState::running || run == entry.newest(),
                      "only the newest run can be running");
            previous = run.get();
        }
        counted += entry.by_token.size();
    }
    invariant(counted == run_count_ && shares_ == count_shares(), "jobs and runs are counted");
    invariant(jobs_.size() <= limits_.jobs, "there are no more jobs than allowed");
    invariant(run_count_ <= std::max<std::size_t>(limits_.runs, jobs_.size() * run_attempts_max),
              "there are no more runs than allowed");
}

}  // namespace gavel::statemachine
