#include "core/policy/memory_policy.h"

#include <algorithm>

namespace gavel::core {
namespace {

constexpr std::uint64_t idle_member_bytes = 64U << 20;
// No member runs in less. The floor keeps the bounds that derive from a limit above zero.
constexpr std::uint64_t memory_limit_min = 16U << 20;

// A sample omits the kernel's memory and the code that is running, and a fetch goes on until the
// next tick.
constexpr std::uint64_t unmeasured_bytes = 16U << 20;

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

void MemoryPolicy::observe(const std::vector<MemoryLimit>& limits, std::uint64_t fetched_before) {
    if (limits.empty()) return;
    smallest_ = std::max(std::ranges::min(limits, {}, &MemoryLimit::bytes).bytes, memory_limit_min);
    tightest_ = std::ranges::min(limits, {}, margins_free);
    fetched_at_sample_ = std::min(fetched_before, fetched_);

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

void MemoryPolicy::observe_state(const statemachine::StateMemory& state) {
    with_history_ = state.total;
    without_history_ = state.total - state.key_history;

    // Only a leader sheds history without rejecting writes. A member with a smaller limit than the
    // leader's passes its share. It then sheds a quarter, so that the rejections do not recur soon.
    const std::uint64_t share = state_share();
    const std::uint64_t recovered = share / 4 * 3;
    const bool is_recovering = state_is_full_ && state.key_history > 0;
    state_is_full_ = without_history_ >= share ||
                     with_history_ >= (is_recovering ? recovered : share + share / 8);

    const std::uint64_t target = state_is_full_ ? recovered : share;
    excess_history_ =
        state.key_history > 0 && with_history_ >= target ? with_history_ - target + 1 : 0;
}

bool MemoryPolicy::affords_snapshot(std::optional<std::uint64_t> fetched) {
    using Source = MemoryLimit::Source;
    fetched_ = fetched.value_or(0);
    fetched_at_sample_ = std::min(fetched_at_sample_, fetched_);
    // Resource limits count address space, which the allocator keeps and uses again.
    const bool counts_pages =
        tightest_.source == Source::cgroup || tightest_.source == Source::machine;
    const std::uint64_t negligible = critical_margin(tightest_) / 4;
    const std::uint64_t margin = std::max(negligible, unmeasured_bytes);
    const bool is_too_large = tightest_.bytes > 0 && counts_pages && fetched_ > negligible &&
                              free_under(tightest_) < margin + (fetched_ - fetched_at_sample_);
    has_abandoned_snapshot_ = fetched && (has_abandoned_snapshot_ || is_too_large);
    return !is_too_large;
}

std::uint64_t MemoryPolicy::state_bytes() const {
    const std::uint64_t share = state_share();
    return state_is_full_ || with_history_ >= share + share / 16 ? with_history_ : without_history_;
}

bool MemoryPolicy::state_adds_to_pressure() const {
    return pressure_ == Pressure::critical && with_history_ >= critical_margin(tightest_) / 2;
}

std::optional<Alarm> MemoryPolicy::pressure_alarm() const {
    const Pressure shown = has_abandoned_snapshot_ ? Pressure::critical : pressure_;
    if (shown == Pressure::normal) return std::nullopt;
    return make_alarm(shown == Pressure::high ? AlarmCode::memory_low : AlarmCode::memory_exhausted,
                      {{"source", describe_source(tightest_.source)}});
}

// A member that fetches a snapshot holds two states. The rest is for requests and unwritten rows.
std::uint64_t MemoryPolicy::state_share() const {
    const std::uint64_t working = idle_member_bytes + for_unwritten();
    return std::max((smallest_ - std::min(smallest_, working)) / 2, smallest_ / 8);
}

// Each open value has several copies: in the log's batch and in the queue of each member.
std::uint64_t MemoryPolicy::for_open_values() const { return smallest_ / 32; }

}  // namespace gavel::core
