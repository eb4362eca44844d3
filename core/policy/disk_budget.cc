#include "core/policy/disk_budget.h"

#include <algorithm>

namespace gavel::core {
namespace {

constexpr std::uint64_t one_mib = 1ULL << 20;

std::uint64_t less_by(std::uint64_t whole, std::uint64_t part) {
    return whole - std::min(whole, part);
}

// The share is well below half, because a merge or a snapshot writes the state again, next to the
// old one and its stale rows. Each may grow by two commits before a write is rejected, and a member
// that catches up makes large commits.
std::uint64_t state_share(std::uint64_t bytes) { return bytes / 3; }

bool is_nearly_gone(const DiskBudget::Files& files) {
    return files.free_bytes < std::min(files.volume_bytes / 10, 1'024 * one_mib);
}

}  // namespace

// Files never shrink, so what the log takes once is lost to the state: it gets a quarter.
std::uint64_t DiskBudget::for_log() const {
    const std::uint64_t within_reach = space.log.file_bytes + space.log.free_bytes / 2;
    const std::uint64_t all = space.log.file_bytes + space.state.file_bytes + space.log.free_bytes;
    const std::uint64_t share = space.is_one_volume ? all / 4 : within_reach;
    // An empty log must never count as crowded.
    return std::max(std::min({log_map_bytes, share, within_reach}), one_mib);
}

std::uint64_t DiskBudget::for_state() const {
    const std::uint64_t log_may_take =
        space.is_one_volume ? less_by(for_log(), space.log.file_bytes) : 0;
    return space.state.file_bytes + less_by(space.state.free_bytes, log_may_take);
}

std::uint64_t DiskBudget::beside_state() const { return less_by(for_state(), state_bytes); }

std::uint64_t DiskBudget::for_a_commit() const {
    return std::max(std::min(state_map_bytes / 8, beside_state() / 16), one_mib / 4);
}

std::uint64_t DiskBudget::for_open_values() const {
    // The state holds a value as a key and in the history, and the replaced value as a version.
    return std::min({32 * one_mib, for_log() / 8, for_a_commit() / 3});
}

std::uint64_t DiskBudget::free_bytes() const {
    return std::min(space.log.free_bytes, space.state.free_bytes);
}

bool DiskBudget::is_short() const { return state_bytes >= state_share(for_state()); }

bool DiskBudget::is_filling() const {
    return state_bytes >= state_share(for_state()) / 5 * 4 || is_nearly_gone(space.log) ||
           is_nearly_gone(space.state);
}

// The rest of the map is for what a commit writes before the old rows are freed, and for a snapshot
// next to the state that it replaces.
std::uint64_t DiskBudget::map_share() const { return state_map_bytes / 2; }

DiskBudget DiskBudget::with_growth(std::uint64_t bytes) const {
    DiskBudget grown = *this;
    grown.state_bytes += bytes;
    return grown;
}

}  // namespace gavel::core
