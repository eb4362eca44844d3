#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "statemachine/machine.h"
#include "tests/simulation/reached.h"

namespace gavel::simulation {

// A model of jobs and their runs, written from docs/jobs.md. It follows what acquires ask for and
// what lock events report. Unlike the state machine it never discards a run, so it notices a label
// that runs again after its records have gone. Owned by StateRules. Each check throws Failure.
class JobModel {
public:
    // Both arguments must outlive the model.
    JobModel(const statemachine::Machine& machine, Reached& reached)
        : machine_(machine), reached_(reached) {}

    // Call this right after the machine has applied the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied);

    // Returns whether that revision ended the session's wait, because its label cannot run again.
    bool was_turned_away(const std::string& lock, statemachine::SessionId session,
                         statemachine::Revision at) const;
    // Checks a response that a client has received to an acquire with these terms.
    void check_response(const std::string& lock, const statemachine::RunTerms& terms,
                        const statemachine::Outcome& outcome) const;

private:
    using Party = std::pair<std::string, statemachine::SessionId>;  // This names a lock first.
    struct Job {
        std::vector<statemachine::JobRun> runs{};  // The oldest comes first.
        std::vector<statemachine::Token> recorded{};
        std::optional<std::string> highest_discarded{};
    };

    void follow_acquire(const statemachine::AcquireLock& command,
                        const statemachine::Applied& applied);
    void start_run(const statemachine::LockEvent& event, const statemachine::RunTerms& terms);
    void end_run(const statemachine::LockEvent& event, const statemachine::Command& command);
    void forget(const statemachine::ForgetJob& command, const statemachine::Outcome& outcome);
    void check_refusal(const std::string& lock, const statemachine::RunTerms& terms,
                       const statemachine::RunRefused& refused) const;
    void check_records(const std::string& lock, Job& job, bool is_table_full);
    void check_waiters(const statemachine::Command& command);

    statemachine::RunTerms with_label(statemachine::RunTerms terms) const;
    std::vector<statemachine::JobRun> runs_of(const std::string& lock,
                                              const std::string& label) const;
    bool is_finished(const std::string& lock, const statemachine::RunTerms& terms) const;
    bool is_too_old(const std::string& lock, const std::string& label) const;

    const statemachine::Machine& machine_;
    Reached& reached_;
    std::map<std::string, Job> jobs_;
    std::map<Party, statemachine::RunTerms> wanted_;  // This holds the acquires that are open.
    std::map<Party, statemachine::Revision> turned_away_;
    // This holds every grant of a run, including those that were undone or forgotten.
    std::map<std::pair<std::string, statemachine::Token>, statemachine::JobRun> grants_;
};

}  // namespace gavel::simulation
