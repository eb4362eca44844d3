#include "core/policy/disk_budget.h"

#include <algorithm>

namespace gavel::daemon {
namespace {

constexpr std::uint64_t one_mib = 1ULL << 20;

std::uint64_t less_by(std::uint64_t whole, std::uint64_t part) {
    return whole - std::min(whole, part);
}

// Well below half: a merge or a snapshot writes the state once more, beside the old one and its
// stale rows. Each may have grown by two commits before anything was refused, and a member that
// catches up makes large ones.
std::uint64_t state_share(std::uint64_t room) { return room / 3; }

bool is_nearly_gone(const persistence::Space::OfFile& space) {
    return space.free_bytes < std::min(space.volume_bytes / 10, 1'024 * one_mib);
}

}  // namespace

// Files never shrink, so what the log takes once is lost to the state: it gets a quarter.
std::uint64_t Room::for_log() const {
    const std::uint64_t within_reach = space.log.file_bytes + space.log.free_bytes / 2;
    const std::uint64_t all = space.log.file_bytes + space.state.file_bytes + space.log.free_bytes;
    const std::uint64_t share = space.is_one_volume ? all / 4 : within_reach;
    // An empty log must never count as crowded.
    return std::max(std::min({log_map_bytes, share, within_reach}), one_mib);
}

std::uint64_t Room::for_state() const {
    const std::uint64_t log_may_take =
        space.is_one_volume ? less_by(for_log(), space.log.file_bytes) : 0;
    return space.state.file_bytes + less_by(space.state.free_bytes, log_may_take);
}

std::uint64_t Room::beside_state() const { return less_by(for_state(), state_bytes); }

std::uint64_t Room::for_a_commit() const {
    return std::max(std::min(state_map_bytes / 8, beside_state() / 16), one_mib / 4);
}

std::uint64_t Room::for_open_values() const {
    // A value stands in the state as a key and in the history, and what it replaces as a version.
    return std::min({32 * one_mib, for_log() / 8, for_a_commit() / 3});
}

std::uint64_t Room::free_bytes() const {
    return std::min(space.log.free_bytes, space.state.free_bytes);
}

bool Room::is_short() const { return state_bytes >= state_share(for_state()); }

bool Room::is_filling() const {
    return state_bytes >= state_share(for_state()) / 5 * 4 || is_nearly_gone(space.log) ||
           is_nearly_gone(space.state);
}

// The rest of the map is for what a commit writes before the old rows are freed, and for a snapshot
// next to the state that it replaces.
std::uint64_t Room::map_share() const { return state_map_bytes / 2; }

Room Room::with_growth(std::uint64_t bytes) const {
    Room grown = *this;
    grown.state_bytes += bytes;
    return grown;
}

}  // namespace gavel::daemon
