#include "persistence/state/row_folder.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <chrono>
#include <cstdint>
#include <filesystem>

#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

class ReserveOfRows : public testing::Test {
protected:
    void SetUp() override { want(32, 0); }

    void want(std::uint64_t mib, int minute) {
        folder.keep_reserve(mib << 20U, Space::boundless);
        folder.shed_surplus(began + std::chrono::minutes(minute));
    }
    std::uint64_t mib_on_disk() const {
        return allocated_bytes(folder.open("reserve").get()) >> 20U;
    }

    ScratchFolder scratch;
    RowFolder folder{scratch.path()};
    std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
};

TEST_F(ReserveOfRows, ShrinksOnceItsSurplusHasLasted) {
    want(8, 1);
    want(24, 2);
    want(8, 3);
    EXPECT_EQ(mib_on_disk(), 32U);

    want(8, 4);

    EXPECT_EQ(mib_on_disk(), 8U);
    EXPECT_EQ(folder.reserved_bytes(), 8U << 20U);
    EXPECT_EQ(size_of(folder.open("reserve")), 0U) << "or a copy of the directory would grow";
}

TEST_F(ReserveOfRows, LeavesAHardLinkAsItWas) {
    std::filesystem::create_hard_link(scratch.path() / "reserve", scratch.path() / "copy");

    want(8, 2);

    EXPECT_EQ(size_of(folder.open("copy")), 0U);
}

TEST_F(ReserveOfRows, LosesTheSuccessorThatACrashHasLeft) {
    write_file(scratch.path() / "reserve.new", "");

    RowFolder(scratch.path()).shed_surplus(began);

    EXPECT_TRUE(folder.lacks("reserve.new"));
}

TEST_F(ReserveOfRows, StaysUntilASmallerOneCanBeMade) {
    rlimit usual{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
    const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};

    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
    want(8, 2);
    ::setrlimit(RLIMIT_NOFILE, &usual);

    EXPECT_EQ(mib_on_disk(), 32U);
    want(8, 4);
    EXPECT_EQ(mib_on_disk(), 8U);
}

}  // namespace
}  // namespace gavel::persistence
