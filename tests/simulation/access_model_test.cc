#include "tests/simulation/access_model.h"

#include <gmock/gmock.h>

#include "tests/simulation/failure.h"
#include "tests/unit/statemachine/chance.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::simulation {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

TEST(AccessModel, AgreesWithTheStateMachineOnRandomCommands) {
    Reached reached;
    for (std::uint64_t seed = 1; seed <= 150; ++seed) {
        Chance chance(seed, access_level);
        Driver driver(tight);
        AccessModel access_model(driver.machine(), reached);
        for (int i = 0; i < 1'000; ++i) {
            const Entry entry = chance.entry(driver.machine());
            const Applied applied = driver.run(entry);
            try {
                access_model.check(entry, applied);
                access_model.forget_ended_waits();
            } catch (const Failure& failure) {
                FAIL() << failure.what() << ": seed " << seed << ", command " << i << " of kind "
                       << entry.command.index() << ", outcome " << applied.outcome.index();
            }
            if (chance.percent(2)) driver.restart();
        }
    }
    for (const char* what :
         {"command denied", "token expired", "wait ended with its right",
          "session ended with its rights", "newcomer admitted by an invitation"}) {
        EXPECT_GT(reached.times(what), 0) << what;
    }
}

TEST(AccessModel, DetectsAMissingDenialAndAnUnjustifiedOne) {
    Reached reached;
    Driver driver;
    AccessModel access_model(driver.machine(), reached);
    const Caller at_socket{.by = Caller::By::socket};
    for (const Entry& entry :
         {Entry{.command = RaiseLevel{access_level, 1}},
          Entry{.command = ChangeAccess{EnableAccess{.is_closed = true}}, .caller = at_socket}}) {
        access_model.check(entry, driver.run(entry));
    }
    const Entry of_anonymous{.command = PutKey{.key = "k"}};
    const Entry of_operator{.command = PutKey{.key = "k"}, .caller = at_socket};

    EXPECT_THROW(access_model.check(of_anonymous, driver.run(of_operator)), Failure);
    EXPECT_THROW(access_model.check(of_operator, driver.run(of_anonymous)), Failure);
}

}  // namespace
}  // namespace gavel::simulation
