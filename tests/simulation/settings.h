#pragma once

#include <cstdint>
#include <vector>

#include "core/core.h"
#include "core/policy/disk_policy.h"
#include "statemachine/limits.h"
#include "tests/simulation/trace.h"

namespace gavel::simulation {

inline constexpr Time millisecond = 1'000;
inline constexpr Time second = 1'000 * millisecond;

inline constexpr std::int64_t epoch_ms = 1'700'000'000'000;  // The true date when a run begins.

inline Time cost_of(std::uint64_t bytes, Time mib) { return bytes * mib >> 20U; }

// Something broken on purpose: the simulator has to notice.
enum class Sabotage : std::uint8_t {
    none,
    answers_before_durable,   // Promises and votes leave before their records are on the disk.
    acceptor_forgets,         // A restarted member has lost what it promised and accepted.
    unreadable_is_none,       // An entry that cannot be read is reported as never accepted.
    reads_are_not_confirmed,  // Linearizable reads are served from local state at once.
    state_is_torn,            // A crash leaves a part of a batch of the state on the disk.
    forgetful_is_welcome,     // Nobody remembers what a member showed before.
};

// Everything about a run that its seed decides.
struct Settings {
    // Of a member's data directory, unless it was wiped or registered as another one.
    static std::uint64_t incarnation_of(std::uint16_t member) { return 5'000U + member; }

    std::uint64_t seed{};
    Sabotage sabotage{Sabotage::none};

    std::uint16_t members{};
    std::uint64_t alpha{};
    std::uint64_t heartbeat_ms{};
    std::uint64_t election_timeout_ms{};
    std::uint64_t tick_ms{};
    paxos::LearnerMode learner_mode{};
    bool learner_modes_differ{};  // Each start of a member has one of its own.
    core::Core::Limits core_limits{};
    paxos::Limits paxos_limits{};
    statemachine::Limits state_limits{.idle_person_ms = 2'000};  // So people expire within a run.
    Time chaos{};  // How long faults are injected and clients work; then all is healed.

    // Network.
    Time delay{};
    Time jitter{};
    std::uint64_t lost_percent{};
    std::uint64_t repeated_percent{};
    std::uint64_t late_percent{};  // Of messages that take up to `late` longer.
    Time late{};
    Time partition_every{};  // On average; 0: never. So with the others.
    Time partition_lasts{};
    // Members.
    Time crash_every{};
    Time down_for{};
    Time pause_every{};
    Time pause_lasts{};
    Time clock_jump_every{};
    Time hand_over_every{};        // Of a member that is stopped.
    Time hand_over_asked_every{};  // By an operator.
    Time reconfigure_every{};
    Time move_every{};            // Members get other addresses.
    std::uint64_t members_max{};  // Of one epoch.
    bool clocks_drift{};
    std::uint64_t speeds_permille{};  // By up to so much monotonic clocks run too fast or slowly.
    bool founders_have_met{true};     // Before the run; else they meet first.
    // So many members run the previous release. With none, the cluster starts at the newest level.
    std::uint64_t old_percent{};
    // Until then all members run a program of level 1. They are then stopped and upgraded together.
    Time first_level_until{};
    Time change_program_every{};
    Time upgrade_every{};  // An operator asks for the rise.
    bool stays_mixed{};    // When all is healed, unless a rise has begun.
    // A clock is wrong by years, or right again.
    Time leap_every{};
    bool one_clock_leaps{};  // Always that of member 1.
    // Their directories.
    Time copy_every{};
    Time set_back_every{};  // To a copy.
    Time wipe_every{};
    // Disks.
    Time sync{};
    std::uint64_t slow_percent{};
    Time slow{};
    Time stall_every{};
    Time stall_lasts{};
    Time shortage_every{};  // A member's volume or log runs out of space.
    Time shortage_lasts{};
    // During the chaos, a log counts as stalled or as overloaded beyond these two limits.
    std::uint64_t stall_ms = core::DiskPolicy::Limits{}.stall_ms;
    std::uint64_t pending_records_max = UINT64_MAX;
    Time state_commit_every{};
    std::uint64_t log_kept{};
    std::uint64_t log_cut_at_least{};
    std::uint64_t snapshot_bytes{};  // In a piece.
    std::uint64_t flaky_members{};   // A minority, whose disks may lose an entry while down.
    Time first_lost_after{};         // The first of these loses its directory; 0: it does not.
    Time spoil_every{};              // An entry of a member that runs.
    // What a MiB costs, until all is healed; of execution a MiB of weight
    // (statemachine/rules/rules.h).
    Time send_mib{};
    Time write_mib{};
    Time execute_mib{};
    // Clients.
    Time bulk_every{};  // A burst of so many commands at the limits, at most.
    std::uint64_t bulk_commands{};
    std::uint64_t bulk_largest_percent{};
    std::uint64_t clients{};
    std::uint64_t consul_clients{};
    std::uint64_t job_hosts{};
    std::uint64_t duplicated_percent{};  // Of keyed requests: a delayed copy reaches some member.
    std::uint64_t watchers{};
    std::uint64_t looks_back_percent{};  // Of what clients do: reads in the past, roll backs.
    std::uint64_t keys{};
    std::uint64_t locks{};
    Time crowd_every{};    // Of clients that vanish at once.
    Time squeeze_every{};  // Of what a tenant does under quotas that are tight.
    Time access_every{};   // Of what AccessWorkload does.
    Time ttl_put_every{};  // This is the pace of TtlWorkload.
    Time think{};
    Time request_timeout{};
    std::uint64_t session_ttl_ms{};
    std::uint64_t lock_delay_ms{};
    std::uint64_t stale_clients_percent{};

    // Two clocks time a session, its client's and a leader's: for so long the client is sure of it.
    Time sure_of_session() const { return session_ttl_ms * millisecond - lease_margin(); }
    Time lease_margin() const { return session_ttl_ms * speeds_permille; }

    // One clock leaps, and three voters or more stay.
    bool outvotes_its_wrong_clock() const {
        return one_clock_leaps && members >= 3 && reconfigure_every == 0 && set_back_every == 0 &&
               first_lost_after == 0;
    }

    static Settings of_seed(std::uint64_t seed);
};

}  // namespace gavel::simulation
