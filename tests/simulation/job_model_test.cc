#include "tests/simulation/job_model.h"

#include <gtest/gtest.h>

#include "tests/simulation/failure.h"
#include "tests/unit/statemachine/chance.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::simulation {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

TEST(JobModel, AgreesWithTheStateMachineOnRandomCommands) {
    Reached reached;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        Chance chance(seed, job_level);
        Driver driver(tight);
        JobModel model(driver.machine(), reached);
        for (int i = 0; i < 1'000; ++i) {
            const Entry entry = chance.entry(driver.machine());
            const Applied applied = driver.run(entry);
            try {
                model.check(entry, applied);
            } catch (const Failure& failure) {
                FAIL() << failure.what() << ": seed " << seed << ", command " << i << " of kind "
                       << entry.command.index() << ", outcome " << applied.outcome.index();
            }
            if (chance.percent(2)) driver.restart();
        }
    }
    for (const char* what : {"run attempted again", "run skipped after a success", "run undone",
                             "run discarded", "waiter turned away with its label"}) {
        EXPECT_GT(reached.times(what), 0) << what;
    }
}

TEST(JobModel, DetectsASecondRunOfALabel) {
    Reached reached;
    Driver driver;
    JobModel model(driver.machine(), reached);
    const auto run = [&](const Entry& entry) { model.check(entry, driver.run(entry)); };
    const Entry start{
        .command = AcquireLock{
            .name = "l", .details = {.run = RunTerms{.label = "v1", .attempts = 2}}, .ttl = 1'000}};
    run({.command = RaiseLevel{job_level, 1}});
    run(start);
    run({.command =
             ReleaseLock{.name = "l", .token = driver.machine().revision(), .exit_code = 0}});

    driver.run(Entry{.command = ForgetJob{"l"}});  // The model does not see this.

    EXPECT_THROW(run(start), Failure);
}

}  // namespace
}  // namespace gavel::simulation
