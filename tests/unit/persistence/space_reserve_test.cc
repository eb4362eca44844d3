#include <fcntl.h>
#include <gtest/gtest.h>

#include <cstdint>

#include "persistence/failure.h"
#include "persistence/state/row_file.h"
#include "persistence/state/row_folder.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

class RowFileReserve : public testing::Test {
protected:
    void SetUp() override { folder.reserve().maintain(32U << 20U); }

    std::uint64_t mib_on_disk() const {
        return allocated_bytes(folder.open("reserve").get()) >> 20U;
    }

    ScratchFolder scratch;
    RowFolder folder{scratch.path()};
};

TEST_F(RowFileReserve, GrowsToItsFixedSizeWithinItsLimit) {
    EXPECT_EQ(mib_on_disk(), 32U);

    folder.reserve().maintain(Space::unlimited);

    EXPECT_EQ(mib_on_disk(), 64U);
    EXPECT_EQ(size_of(folder.open("reserve")), 0U) << "or a copy of the directory would grow";
}

TEST_F(RowFileReserve, ShrinksIfAnEarlierVersionLeftALargerOne) {
    ASSERT_EQ(::fallocate(folder.create("reserve").get(), FALLOC_FL_KEEP_SIZE, 0, 80U << 20U), 0);

    RowFolder(scratch.path()).reserve().maintain(Space::unlimited);

    EXPECT_EQ(mib_on_disk(), 64U);
}

TEST_F(RowFileReserve, ReleasesSpaceOnlyWhenTheDiskIsFull) {
    SpaceReserve& reserve = folder.reserve();
    EXPECT_THROW(reserve.release_or_throw("write", EIO, 1U << 20U), DiskError);
    EXPECT_EQ(reserve.reserved_bytes(), 32U << 20U);

    reserve.release_or_throw("write", ENOSPC, 1U << 20U);
    EXPECT_EQ(reserve.reserved_bytes(), 31U << 20U);
}

}  // namespace
}  // namespace gavel::persistence
