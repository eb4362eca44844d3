#include "persistence/directory_summary.h"

#include <gmock/gmock.h>

#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

TEST(DirectorySummary, RefusesADirectoryOnceItIsMarkedWithANewerLevel) {
    const ScratchFolder folder;
    const LogStore::Options place{.folder = folder.path(), .map_bytes = small_map};
    EXPECT_TRUE(inspect_directory(folder.path()).error().nothing_there);
    ASSERT_TRUE(LogStore::open(place, sample_identity()));
    EXPECT_EQ(inspect_directory(folder.path()).value().identity, sample_identity());

    ASSERT_TRUE(LogStore::open(place, {}).value().try_to_mark(statemachine::newest_level + 1));

    const auto refused = inspect_directory(folder.path());
    ASSERT_FALSE(refused);
    EXPECT_TRUE(refused.error().is_too_new && refused.error().is_final);
}

}  // namespace
}  // namespace gavel::persistence
