#include "persistence/state/space_reserve.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <chrono>
#include <cstdint>
#include <filesystem>

#include "persistence/failure.h"
#include "persistence/state/row_folder.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

class RowFileReserve : public testing::Test {
protected:
    void SetUp() override { set_target(32, 0); }

    void set_target(std::uint64_t mib, int minute) {
        folder.reserve().maintain(mib << 20U, Space::unlimited);
        folder.reserve().shrink_surplus(began + std::chrono::minutes(minute));
    }
    std::uint64_t mib_on_disk() const {
        return allocated_bytes(folder.open("reserve").get()) >> 20U;
    }

    ScratchFolder scratch;
    RowFolder folder{scratch.path()};
    std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
};

TEST_F(RowFileReserve, ShrinksOnceItsSurplusHasLasted) {
    set_target(8, 1);
    set_target(24, 2);
    set_target(8, 3);
    EXPECT_EQ(mib_on_disk(), 32U);

    set_target(8, 4);

    EXPECT_EQ(mib_on_disk(), 8U);
    EXPECT_EQ(folder.reserve().reserved_bytes(), 8U << 20U);
    EXPECT_EQ(size_of(folder.open("reserve")), 0U) << "or a copy of the directory would grow";
}

TEST_F(RowFileReserve, LeavesAHardLinkAsItWas) {
    std::filesystem::create_hard_link(scratch.path() / "reserve", scratch.path() / "copy");

    set_target(8, 2);

    EXPECT_EQ(size_of(folder.open("copy")), 0U);
}

TEST_F(RowFileReserve, RemovesATemporaryFileThatACrashLeft) {
    write_file(scratch.path() / "reserve.new", "");

    RowFolder(scratch.path()).reserve().shrink_surplus(began);

    EXPECT_TRUE(folder.lacks("reserve.new"));
}

TEST_F(RowFileReserve, StaysUntilASmallerOneCanBeMade) {
    rlimit usual{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
    const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};

    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
    set_target(8, 2);
    ::setrlimit(RLIMIT_NOFILE, &usual);

    EXPECT_EQ(mib_on_disk(), 32U);
    set_target(8, 4);
    EXPECT_EQ(mib_on_disk(), 8U);
}

TEST_F(RowFileReserve, ReleasesSpaceOnlyWhenTheDiskIsFull) {
    SpaceReserve& reserve = folder.reserve();
    EXPECT_THROW(reserve.release_or_throw("write", EIO, 1U << 20U), DiskError);
    EXPECT_EQ(reserve.reserved_bytes(), 32U << 20U);

    reserve.release_or_throw("write", ENOSPC, 1U << 20U);
    EXPECT_EQ(reserve.reserved_bytes(), 31U << 20U);
}

TEST_F(RowFileReserve, StopsReleasingUntilAWriteSucceeds) {
    SpaceReserve& reserve = folder.reserve();
    reserve.release_or_throw("write", ENOSPC, 4U << 20U);
    EXPECT_TRUE(reserve.is_ineffective());
    EXPECT_THROW(reserve.release_or_throw("write", ENOSPC, 1), DiskError);

    reserve.after_write(1);
    EXPECT_FALSE(reserve.is_ineffective());
}

}  // namespace
}  // namespace gavel::persistence
