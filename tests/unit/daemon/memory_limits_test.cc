#include "daemon/node/process_memory.h"

#include <gmock/gmock.h>

#include <fstream>
#include <string_view>

#include "tests/unit/persistence/scratch.h"

namespace gavel::daemon {
namespace {

class MemoryLimitFiles : public testing::Test {
protected:
    using Source = core::MemoryLimit::Source;
    using Found = std::vector<core::MemoryLimit>;

    void write(const std::filesystem::path& name, std::string_view text) const {
        std::filesystem::create_directories((root_.path() / name).parent_path());
        std::ofstream(root_.path() / name) << text;
    }
    Found read() const { return read_memory_limits(root_.path()); }

private:
    persistence::ScratchFolder root_;
};

TEST_F(MemoryLimitFiles, GiveNoLimitWhenTheyAreMissingOrMalformed) {
    EXPECT_EQ(read(), Found());

    write("proc/meminfo", "MemTotal: much\n");
    write("proc/self/cgroup", "\n:\n0::/\n");
    write("proc/self/mountinfo", " - cgroup2 \n1 2 0:3 / /c\\0 rw - cgroup2 none rw\n");
    write("proc/self/limits", "Max data size");
    EXPECT_EQ(read(), Found());
}

TEST_F(MemoryLimitFiles, CountTheMachinesPageCacheAsFree) {
    write("proc/meminfo", "MemTotal:    1000 kB\nMemFree:   10 kB\nMemAvailable:   700 kB\n");

    EXPECT_EQ(read(), (Found{{Source::machine, 1'024'000, 307'200}}));
}

TEST_F(MemoryLimitFiles, CountTheCacheOfZfsAboveItsMinimumAsFree) {
    write("proc/meminfo", "MemTotal:    1000 kB\nMemAvailable:   100 kB\n");
    write("proc/spl/kstat/zfs/arcstats",
          "name     type data\nc_min    4    102400\nl2_size  4    9\nsize     4    716800\n");
    EXPECT_EQ(read(), (Found{{Source::machine, 1'024'000, 307'200}}));

    write("proc/spl/kstat/zfs/arcstats", "c_min    4    102400\nsize     4    1024\n");
    EXPECT_EQ(read(), (Found{{Source::machine, 1'024'000, 921'600}}));
}

TEST_F(MemoryLimitFiles, GiveEachLimitedAncestorOfCgroupV2) {
    write("proc/self/cgroup", "0::/pods/pod:1/member\n");
    write("proc/self/mountinfo",
          "20 1 0:1 / /proc rw - proc proc rw\n"
          "21 1 0:2 / /sys/my\\040cgroups rw shared:4 - cgroup2 cgroup2 rw\n");
    write("sys/my cgroups/pods/memory.max", "9000\n");
    write("sys/my cgroups/pods/memory.high", "max\n");
    write("sys/my cgroups/pods/memory.stat", "anon_thp 1\nanon 5000\nfile 3000\nshmem 200\n");
    write("sys/my cgroups/pods/pod:1/memory.max", "max\n");
    write("sys/my cgroups/pods/pod:1/member/memory.max", "4000\n");
    write("sys/my cgroups/pods/pod:1/member/memory.high", "3000\n");
    write("sys/my cgroups/pods/pod:1/member/memory.stat", "anon 100\nfile_mapped 2000\nsock 7\n");

    EXPECT_EQ(read(), (Found{{Source::cgroup, 9'000, 5'200}, {Source::cgroup, 3'000, 107}}));
}

TEST_F(MemoryLimitFiles, GiveTheLimitAtTheRootOfACgroupNamespace) {
    write("proc/self/cgroup", "0::/\n");
    write("proc/self/mountinfo", "21 1 0:2 / /sys/fs/cgroup ro - cgroup2 cgroup2 rw\n");
    write("sys/fs/cgroup/memory.max", "4000\n");

    EXPECT_EQ(read(), (Found{{Source::cgroup, 4'000, 0}}));

    write("proc/self/cgroup", "0::/../other\n");
    EXPECT_EQ(read(), Found()) << "the process is outside of the namespace";
}

TEST_F(MemoryLimitFiles, CountTheProcessItselfWhileTheStatisticsOfItsCgroupLag) {
    write("proc/self/cgroup", "0::/\n");
    write("proc/self/mountinfo", "21 1 0:2 / /sys/fs/cgroup ro - cgroup2 cgroup2 rw\n");
    write("sys/fs/cgroup/memory.max", "4000\n");
    write("sys/fs/cgroup/memory.stat", "anon 100\n");
    write("proc/self/status", "RssAnon:\t 3 kB\n");

    EXPECT_EQ(read(), (Found{{Source::cgroup, 4'000, 3'072}}));
}

TEST_F(MemoryLimitFiles, PreferCgroupV1WhereItHasTheController) {
    write("proc/self/cgroup", "5:cpu:/\n4:blkio,memory:/a/b\n0::/\n");
    write("proc/self/mountinfo",
          "21 1 0:2 / /memory rw - cgroup cgroup rw,blkio,memory\n"
          "22 1 0:3 / /cpu rw - cgroup cgroup rw,cpu\n"
          "23 1 0:4 / /unified rw - cgroup2 cgroup2 rw\n");
    write("memory/memory.limit_in_bytes", "9223372036854771712\n");
    write("memory/memory.stat", "hierarchical_memory_limit 9223372036854771712\n");
    write("memory/a/memory.limit_in_bytes", "8000\n");
    write("memory/a/memory.stat", "rss 1\ntotal_cache 5000\ntotal_rss 2000\ntotal_shmem 30\n");
    write("memory/a/b/memory.limit_in_bytes", "9223372036854771712\n");

    EXPECT_EQ(read(), (Found{{Source::cgroup, 8'000, 2'030}}));
}

TEST_F(MemoryLimitFiles, GiveTheLimitOfAnAncestorThatACgroupV1MountHides) {
    write("proc/self/cgroup", "4:memory:/docker/abc\n");
    write("proc/self/mountinfo", "21 1 0:2 /docker/abc /memory ro - cgroup cgroup rw,memory\n");
    write("memory/memory.limit_in_bytes", "9223372036854771712\n");
    write("memory/memory.stat", "hierarchical_memory_limit 6000\ntotal_rss 10\n");

    EXPECT_EQ(read(), (Found{{Source::cgroup, 6'000, 10}}));
}

TEST_F(MemoryLimitFiles, TakeStacksAndMappedFilesOffTheSoftResourceLimits) {
    write("proc/self/status",
          "VmSize:\t 900 kB\nRssAnon:\t 2 kB\nVmData:\t 400 kB\nThreads:\t10\n");
    write("proc/self/limits",
          "Max data size        410000     unlimited  bytes\n"
          "Max stack size       1000       unlimited  bytes\n"
          "Max address space    1322000    2000000    bytes\n");

    EXPECT_EQ(read(), (Found{{Source::data_rlimit, 300'000, 2'048},
                             {Source::address_space_rlimit, 600'000, 2'048}}));

    write("proc/self/limits", "Max data size   unlimited  unlimited  bytes\n");
    EXPECT_EQ(read(), Found());
}

}  // namespace
}  // namespace gavel::daemon
