#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/prng.h"
#include "tests/simulation/client_connection.h"
#include "tests/simulation/write_keys.h"

namespace gavel::simulation {

class World;

// A host that competes for the runs of a few jobs, until the cluster is healed. It reports a
// result, undoes its run, or crashes and lets its session expire. Now and then it acts as an
// operator, who breaks a job's lock or forgets the job. JobModel checks its commands and their
// responses.
class JobHost {
public:
    JobHost(World& world, std::uint64_t number);

    void start() { schedule_next(); }

private:
    // Receives null if the request failed, or if its outcome is unknown.
    using Completion = std::function<void(const core::Executed*)>;

    void schedule_next();
    void act();
    statemachine::RunTerms random_terms(std::uint64_t job);
    void acquire(const statemachine::AcquireLock& command);
    void finish_run(const std::string& lock, statemachine::SessionId session);

    void submit(statemachine::Command command, const Completion& completion);
    void submit_and_go_on(statemachine::Command command);
    void attempt(const core::Submission& submission, const Completion& completion, int retries);

    World& world_;
    Prng prng_;
    ClientConnection connection_{world_, prng_};
    WriteKeys keys_;
    statemachine::Revision seen_revision_ = 0;
};

}  // namespace gavel::simulation
