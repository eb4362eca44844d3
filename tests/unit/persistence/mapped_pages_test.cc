#include "persistence/lmdb/mapped_pages.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <string>
#include <string_view>

#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

constexpr std::size_t mapped_bytes = 16U << 20U;

std::size_t resident_bytes() {
    std::size_t all = 0;
    std::size_t resident = 0;
    std::ifstream("/proc/self/statm") >> all >> resident;
    return resident * static_cast<std::size_t>(::getpagesize());
}

TEST(MappedPages, LeaveTheProcessAndCanBeReadAgain) {
    const ScratchFolder folder;
    write_file(folder.path() / "file", std::string(mapped_bytes, 'x'));
    const int file = ::open((folder.path() / "file").c_str(), O_RDONLY);
    void* map = ::mmap(nullptr, mapped_bytes, PROT_READ, MAP_SHARED, file, 0);
    ::close(file);
    ASSERT_NE(map, MAP_FAILED);
    const std::string_view bytes(static_cast<const char*>(map), mapped_bytes);
    const MappedPages pages(&bytes[mapped_bytes / 2]);
    ASSERT_EQ(std::ranges::count(bytes, 'x'), mapped_bytes);
    const std::size_t before = resident_bytes();

    pages.release();

    EXPECT_LT(resident_bytes() + mapped_bytes / 2, before);
    EXPECT_EQ(std::ranges::count(bytes, 'x'), mapped_bytes);
    ::munmap(map, mapped_bytes);
}

TEST(MappedPages, ThatArePrivateAreKept) {
    const std::string own(mapped_bytes, 'x');

    MappedPages(own.data()).release();

    EXPECT_EQ(std::ranges::count(own, 'x'), mapped_bytes);
}

}  // namespace
}  // namespace gavel::persistence
