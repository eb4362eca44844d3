#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/limits.h"
#include "statemachine/outcomes.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

class AccessRegistry;
struct Step;

// Records the runs of each job, and decides whether a label may have another one
// (docs/design.md, "Jobs that run once"). Locks reports every wait and hold that has RunTerms; all
// terms here have their label. Machine owns this class, and only the core thread uses it.
//
// A job exists from the first wait or grant on, so a grant never fails for lack of room.
class Jobs {
public:
    Jobs(const Limits& limits, const AccessRegistry& registry)
        : limits_(limits), registry_(registry) {}

    Ptr<Job> find(std::string_view name) const;  // Returns null if there is no such job.
    // Returns the jobs with the prefix whose names are greater than `after`, ordered by name.
    std::vector<Ptr<Job>> list(std::string_view prefix, std::string_view after,
                               std::size_t limit) const;
    // Returns the runs with tokens below `before`, or all runs if it is 0. The newest is first. A
    // job has none while its first run waits for the lock.
    std::vector<Ptr<JobRun>> runs(std::string_view name, Token before, std::size_t limit) const;
    std::size_t run_count(std::string_view name) const;
    std::size_t size() const { return jobs_.size(); }
    Ptr<JobRun> running(std::string_view name) const;  // Returns null if the job is not running.

    // Returns why the label can have no further run under these terms.
    std::optional<RunRefused> refusal(std::string_view name, const RunTerms& terms) const;
    // Returns the outcome that tells a holder of its grant, whether or not that is a run.
    LockGranted grant_of(const Holder& holder, bool is_fresh, SessionId opened_session = 0) const;
    struct RefusedWait {
        Revision place{};
        RunRefused outcome{};
    };
    // Returns a waiter that must leave the queue at whose front `first` is.
    std::optional<RefusedWait> next_refused(const Waiter& first) const;
    // Returns the limit that forbids the caller to create the job, unless the job exists.
    std::optional<LimitReached> exceeded_limit(const Step& step, std::string_view name) const;

    void add_waiter(Step& step, const Waiter& waiter);
    void remove_waiter(const Waiter& waiter);
    void start(Step& step, const Holder& holder, std::string_view host, IdentityId identity);
    // `release` is the holder's own command. It is null if the hold has ended in any other way.
    void end(Step& step, const Holder& holder, const ReleaseLock* release);
    // Removes the job if it has nothing to remember and no waiter.
    void remove_if_unused(Step& step, std::string_view name);
    Outcome forget(Step& step, const ForgetJob& command);

    // Jobs and runs are loaded in any order, and waiters after finish_load(). Both functions with a
    // result return false if the rows do not fit together.
    void load(Ptr<Job> job);
    void load(const Ptr<JobRun>& run);
    [[nodiscard]] bool finish_load();
    [[nodiscard]] bool load(const Waiter& waiter);
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    // Orders runs by label and then by attempt. A label alone is equivalent to all its runs.
    struct ByLabel {
        using is_transparent = void;
        bool operator()(const Ptr<JobRun>& left, const Ptr<JobRun>& right) const;
        bool operator()(const Ptr<JobRun>& run, std::string_view label) const;
        bool operator()(std::string_view label, const Ptr<JobRun>& run) const;
    };
    struct Entry {
        Ptr<Job> job{};
        std::map<Token, Ptr<JobRun>> by_token{};
        std::set<Ptr<JobRun>, ByLabel> by_label{};
        // This holds the label, the allowed attempts and the place of each waiter.
        std::set<std::tuple<std::string, std::uint64_t, Revision>> waiters{};

        Ptr<JobRun> newest() const;
        Ptr<JobRun> latest_of(std::string_view label) const;
        bool has_several_labels() const;
        bool is_unused() const;
    };
    // This is what the jobs of one identity use.
    struct Share {
        std::size_t jobs{};
        std::size_t runs{};
        // These are the jobs that can lose a label, by their number of runs.
        std::set<std::pair<std::size_t, std::string>> reducible{};
        bool operator==(const Share&) const = default;
    };
    using Shares = std::map<IdentityId, Share>;

    const Entry* entry_of(std::string_view name) const;
    Entry& existing(std::string_view name);
    Entry& open(Step& step, const std::string& name, const RunTerms& terms);
    void store(Step& step, Entry& entry, Job job);
    void remove(Step& step, Entry& entry);
    void add_run(Step& step, Entry& entry, JobRun run);
    void remove_run(Step& step, Entry& entry, Token token);
    void discard_lowest_label(Step& step, Entry& entry);
    Entry* next_to_reduce();
    Shares count_shares() const;

    const Limits& limits_;
    const AccessRegistry& registry_;
    std::map<std::string, Entry, std::less<>> jobs_;
    Shares shares_;
    std::size_t run_count_{};
};

}  // namespace gavel::statemachine
