#include "persistence/state/state_environment.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <optional>

#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

TEST(StateEnvironment, KeepsItsHighestMark) {
    const ScratchFolder folder;
    StateEnvironment environment(folder.path() / "state");
    ASSERT_FALSE(environment.open(sample_identity()));
    const RowFolder rows(environment.path());

    environment.mark(statemachine::newest_level, rows);
    environment.mark(statemachine::first_level, rows);

    StateEnvironment reader(environment.path());
    ASSERT_FALSE(reader.open_read_only(std::nullopt));
    EXPECT_EQ(reader.marked(), statemachine::newest_level);
    EXPECT_EQ(reader.owner(), sample_identity());
}

TEST(StateEnvironment, RejectsAnotherOwner) {
    const ScratchFolder folder;
    const auto path = folder.path() / "state";
    Identity owner = sample_identity();
    ASSERT_FALSE(StateEnvironment(path).open(owner));
    ++owner.incarnation;

    const auto error = StateEnvironment(path).open(owner);

    EXPECT_TRUE(error && error->is_of_another);
}

}  // namespace
}  // namespace gavel::persistence
