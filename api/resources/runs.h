#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/call.h"
#include "statemachine/state.h"

// The routes under /v1/runs and the metrics share this description of jobs.
namespace gavel::api {

// A job with some of its runs, copied out of the state.
struct JobView {
    statemachine::Ptr<statemachine::Job> job{};                   // Null: there is no such job.
    std::vector<statemachine::Ptr<statemachine::JobRun>> runs{};  // The newest is first.
    std::size_t run_count{};
    statemachine::TimeMs now{};  // This is the cluster's date.

    // Returns whether the job has a period, and has not succeeded for one and a half of them.
    bool is_overdue() const;
    std::size_t bytes() const;
};

// Returns the first jobs after that name whose locks the caller may read, each with its latest run.
// This runs on the core thread.
std::vector<JobView> readable_jobs(const statemachine::Machine& state, const Call& call,
                                   const std::string& prefix, const std::string& after,
                                   std::size_t limit);

}  // namespace gavel::api
