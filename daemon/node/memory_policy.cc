#include "daemon/node/memory_policy.h"

#include <algorithm>

namespace gavel::daemon {
namespace {

// What tables and indexes take beyond the bytes of a row, as measured with small rows.
constexpr std::uint64_t memory_per_key = 128;
constexpr std::uint64_t memory_per_version = 512;
constexpr std::uint64_t memory_per_session = 1'024;  // With one lock.
constexpr std::uint64_t memory_per_idempotency_key = 96;

constexpr std::uint64_t idle_member_bytes = 64U << 20;
// No member runs in less. The floor keeps the bounds that derive from a limit above zero.
constexpr std::uint64_t memory_limit_min = 16U << 20;

std::uint64_t free_under(const MemoryLimit& limit) {
    return limit.bytes - std::min(limit.bytes, limit.used);
}

// With less free memory than these, the pressure is high or critical.
std::uint64_t high_margin(const MemoryLimit& limit) {
    return std::clamp<std::uint64_t>(limit.bytes / 5, 1, 1'024U << 20);
}
std::uint64_t critical_margin(const MemoryLimit& limit) { return high_margin(limit) / 2; }

double margins_free(const MemoryLimit& limit) {
    return static_cast<double>(free_under(limit)) / static_cast<double>(high_margin(limit));
}

const char* describe_source(MemoryLimit::Source source) {
    switch (source) {
        case MemoryLimit::Source::cgroup:
            return "its cgroup";
        case MemoryLimit::Source::data_rlimit:
            return "RLIMIT_DATA";
        case MemoryLimit::Source::address_space_rlimit:
            return "RLIMIT_AS";
        case MemoryLimit::Source::machine:
            break;
    }
    return "the machine";
}

}  // namespace

std::uint64_t estimate_memory(const StateCounts& state) {
    // Keys count before they are committed. The allocator rounds sizes up by as much as a quarter.
    const std::uint64_t bytes = std::max(state.stored_bytes, state.key_bytes);
    return bytes + bytes / 4 + state.keys * memory_per_key + state.versions * memory_per_version +
           state.sessions * memory_per_session +
           state.idempotency_keys * memory_per_idempotency_key;
}

void MemoryPolicy::observe(const std::vector<MemoryLimit>& limits) {
    if (limits.empty()) return;
    smallest_ = std::max(std::ranges::min(limits, {}, &MemoryLimit::bytes).bytes, memory_limit_min);
    tightest_ = std::ranges::min(limits, {}, margins_free);

    const std::uint64_t free = free_under(tightest_);
    const std::uint64_t critical = critical_margin(tightest_);
    // A leader hands over when the pressure turns critical, so that state must not flap.
    const bool stays_critical = pressure_ == Pressure::critical && free < critical + critical / 2;
    if (stays_critical || (pressure_ == Pressure::high && free < critical)) {
        pressure_ = Pressure::critical;
    } else {
        pressure_ = free < high_margin(tightest_) ? Pressure::high : Pressure::normal;
    }
}

// Deleted values become key history. If only the excess of that were removed, the state would stay
// at its share after a delete, and every few writes would be rejected.
void MemoryPolicy::observe_state(const StateCounts& state) {
    state_bytes_ = estimate_memory(state);
    const bool sheds_history = state_is_full_ && state.versions > 0;
    state_is_full_ = state_bytes_ >= (sheds_history ? state_share() / 4 * 3 : state_share());
}

std::optional<std::string> MemoryPolicy::pressure_alarm() const {
    if (pressure_ == Pressure::normal) return std::nullopt;
    return std::string("this member is ") +
           (pressure_ == Pressure::high ? "low on" : "almost out of") + " memory, as limited by " +
           describe_source(tightest_.source);
}

// A member that fetches a snapshot holds two states. The rest is for requests and unwritten rows.
std::uint64_t MemoryPolicy::state_share() const {
    const std::uint64_t working = idle_member_bytes + for_unwritten();
    return std::max((smallest_ - std::min(smallest_, working)) / 2, smallest_ / 8);
}

// Each open value has several copies: in the log's batch and in the queue of each member.
std::uint64_t MemoryPolicy::for_open_values() const { return smallest_ / 32; }

}  // namespace gavel::daemon
