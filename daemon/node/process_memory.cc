#include "daemon/node/process_memory.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <fstream>
#include <initializer_list>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

// Tests and builds with sanitizers run without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, std::size_t* old_size,
                                     void* new_value, std::size_t new_size);

namespace gavel::daemon {
namespace {

using core::MemoryLimit;
using MemoryLimits = std::vector<MemoryLimit>;

constexpr std::uint64_t proc_kib = 1'024;
// cgroup v1 shows "no limit" as a number just below 2^63.
constexpr std::uint64_t cgroup_unlimited = 1ULL << 62;
// The C library's size for a thread's stack when RLIMIT_STACK is unlimited.
constexpr std::uint64_t default_stack_bytes = 2U << 20;

std::string read_kernel_file(const std::filesystem::path& file) {
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    return std::move(text).str();
}

std::vector<std::string> split_at(const std::string& text, char separator) {
    return absl::StrSplit(text, separator);
}

// Returns none for "max" and "unlimited".
std::optional<std::uint64_t> leading_number(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    std::uint64_t number = 0;
    const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
    return parsed.ec == std::errc() ? std::optional(number) : std::nullopt;
}

// Returns the number after `label` in the first line that starts with it.
std::optional<std::uint64_t> labelled_number(const std::string& text, std::string_view label) {
    for (const std::string& line : split_at(text, '\n')) {
        if (line.starts_with(label)) return leading_number(line.substr(label.size()));
    }
    return std::nullopt;
}

std::uint64_t labelled_sum(const std::string& text,
                           std::initializer_list<std::string_view> labels) {
    std::uint64_t sum = 0;
    for (const std::string_view label : labels) sum += labelled_number(text, label).value_or(0);
    return sum;
}

bool lists_memory_controller(const std::string& list) {
    return std::ranges::count(split_at(list, ','), "memory") > 0;
}

// The kernel writes blanks and backslashes in the paths of mountinfo as three octal digits.
std::string unescape_mount_path(std::string_view text) {
    std::string path;
    for (std::size_t at = 0; at < text.size(); ++at) {
        char character = text[at];
        if (character == '\\' && at + 3 < text.size()) {
            std::from_chars(text.data() + at + 1, text.data() + at + 4, character, 8);
            at += 3;
        }
        path += character;
    }
    return path;
}

struct MemoryCgroup {
    bool is_v1{};
    std::filesystem::path path{};
};

// Where both versions are mounted, the memory controller belongs to v1 if that lists it.
std::optional<MemoryCgroup> own_memory_cgroup(const std::filesystem::path& root) {
    std::optional<MemoryCgroup> unified;
    const std::string text = read_kernel_file(root / "proc/self/cgroup");
    for (const std::string& line : split_at(text, '\n')) {
        const auto fields = split_at(line, ':');
        if (fields.size() < 3) continue;
        const std::string path = line.substr(fields[0].size() + fields[1].size() + 2);
        if (lists_memory_controller(fields[1])) return MemoryCgroup{true, path};
        if (fields[1].empty()) unified = MemoryCgroup{false, path};
    }
    return unified;
}

// Returns the directories from the top of the mount down to the cgroup. A container's mount may
// show only a part of the hierarchy. A later mount can cover an earlier one, so the last counts.
std::vector<std::filesystem::path> cgroup_directories(const std::filesystem::path& root,
                                                      const MemoryCgroup& cgroup) {
    std::vector<std::filesystem::path> directories;
    const std::string text = read_kernel_file(root / "proc/self/mountinfo");
    for (const std::string& line : split_at(text, '\n')) {
        if (!line.contains(cgroup.is_v1 ? " - cgroup " : " - cgroup2 ")) continue;
        const auto fields = split_at(line, ' ');
        if (fields.size() < 5 || (cgroup.is_v1 && !lists_memory_controller(fields.back())))
            continue;
        const auto below = cgroup.path.lexically_relative(unescape_mount_path(fields[3]));
        if (below.empty() || *below.begin() == "..") continue;
        const std::filesystem::path mount_point = unescape_mount_path(fields[4]);
        directories = {root / mount_point.relative_path()};
        for (const auto& name : below) {
            if (name != ".") directories.push_back(directories.back() / name);
        }
    }
    return directories;
}

std::uint64_t cgroup_setting(const std::filesystem::path& file) {
    return leading_number(read_kernel_file(file)).value_or(cgroup_unlimited);
}

void add_cgroup_v1_limit(MemoryLimits& limits, const std::filesystem::path& directory,
                         bool is_top) {
    std::uint64_t bytes = cgroup_setting(directory / "memory.limit_in_bytes");
    if (bytes >= cgroup_unlimited && !is_top) return;
    const std::string stat = read_kernel_file(directory / "memory.stat");
    // This also covers the ancestors that the mount does not show.
    if (is_top) bytes = labelled_number(stat, "hierarchical_memory_limit ").value_or(bytes);
    if (bytes >= cgroup_unlimited) return;
    limits.push_back(
        {MemoryLimit::Source::cgroup, bytes, labelled_sum(stat, {"total_rss ", "total_shmem "})});
}

// Above memory.high the kernel throttles a process so much that a member is as good as dead.
void add_cgroup_v2_limit(MemoryLimits& limits, const std::filesystem::path& directory) {
    const std::uint64_t bytes = std::min(cgroup_setting(directory / "memory.max"),
                                         cgroup_setting(directory / "memory.high"));
    if (bytes >= cgroup_unlimited) return;
    const std::string stat = read_kernel_file(directory / "memory.stat");
    limits.push_back({MemoryLimit::Source::cgroup, bytes,
                      labelled_sum(stat, {"anon ", "shmem ", "sock ", "slab_unreclaimable "})});
}

void add_cgroup_limits(MemoryLimits& limits, const std::filesystem::path& root) {
    const auto cgroup = own_memory_cgroup(root);
    if (!cgroup) return;
    const auto directories = cgroup_directories(root, *cgroup);
    for (const auto& directory : directories) {
        if (cgroup->is_v1) {
            add_cgroup_v1_limit(limits, directory, directory == directories.front());
        } else {
            add_cgroup_v2_limit(limits, directory);
        }
    }
}

// ZFS shrinks its cache down to c_min on demand, but MemAvailable does not include that cache.
std::uint64_t reclaimable_zfs_bytes(const std::filesystem::path& root) {
    const std::string text = read_kernel_file(root / "proc/spl/kstat/zfs/arcstats");
    // Each line has a name, a type and a value.
    const auto value_of = [&](std::string_view label) -> std::uint64_t {
        for (const std::string& line : split_at(text, '\n')) {
            if (line.starts_with(label))
                return leading_number(line.substr(line.rfind(' '))).value_or(0);
        }
        return 0;
    };
    const std::uint64_t size = value_of("size ");
    return size - std::min(size, value_of("c_min "));
}

void add_machine_limit(MemoryLimits& limits, const std::filesystem::path& root) {
    const std::string text = read_kernel_file(root / "proc/meminfo");
    const auto total = labelled_number(text, "MemTotal:");
    if (!total) return;
    const std::uint64_t available = labelled_number(text, "MemAvailable:").value_or(*total) +
                                    reclaimable_zfs_bytes(root) / proc_kib;
    limits.push_back({MemoryLimit::Source::machine, *total * proc_kib,
                      (*total - std::min(*total, available)) * proc_kib});
}

std::uint64_t mapped_bytes_in(const std::string& status) {
    const std::uint64_t size = labelled_sum(status, {"VmSize:"});
    return (size - std::min(size, labelled_sum(status, {"VmData:"}))) * proc_kib;
}

// Resource limits count address space, not pages in use. Thread stacks take their full size of it,
// and under RLIMIT_AS so do mapped files. The allocator never returns address space, and one of its
// arenas cannot use what another has retained, so a quarter of the rest is set aside.
void add_resource_limits(MemoryLimits& limits, const std::filesystem::path& root,
                         const std::string& status) {
    const std::string text = read_kernel_file(root / "proc/self/limits");
    const auto data = labelled_number(text, "Max data size");
    const auto address_space = labelled_number(text, "Max address space");
    if (!data && !address_space) return;

    const std::uint64_t stacks =
        labelled_number(status, "Threads:").value_or(0) *
        labelled_number(text, "Max stack size").value_or(default_stack_bytes);
    const std::uint64_t mapped = mapped_bytes_in(status);
    const auto add = [&](MemoryLimit::Source source, std::uint64_t limit, std::uint64_t taken) {
        limits.push_back({source, (limit - std::min(limit, taken)) / 4 * 3});
    };
    if (data) add(MemoryLimit::Source::data_rlimit, *data, stacks);
    if (address_space)
        add(MemoryLimit::Source::address_space_rlimit, *address_space, stacks + mapped);
}

}  // namespace

std::vector<MemoryLimit> read_memory_limits(const std::filesystem::path& root) {
    const std::string status = read_kernel_file(root / "proc/self/status");
    MemoryLimits limits;
    add_machine_limit(limits, root);
    add_cgroup_limits(limits, root);
    add_resource_limits(limits, root, status);
    // The kernel updates a cgroup's statistics lazily, so they can miss two seconds of growth. The
    // figure of the process itself is current.
    const std::uint64_t own = labelled_sum(status, {"RssAnon:"}) * proc_kib;
    for (MemoryLimit& limit : limits) limit.used = std::max(limit.used, own);
    return limits;
}

void release_freed_memory() {
    // The index 4096 is MALLCTL_ARENAS_ALL.
    if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

}  // namespace gavel::daemon
