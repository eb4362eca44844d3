#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "alarms/alarm.h"
#include "statemachine/state.h"

namespace gavel::core {

// What another member recently reported about itself. The fields match those of Status.
struct Condition {
    bool ready{};
    std::uint16_t leader_id{};
    statemachine::FormatLevel format_level{};
    std::uint64_t compared{};
    std::uint64_t log_bytes{};
    std::uint64_t log_bytes_max{};
    std::uint64_t state_bytes{};
    std::uint64_t state_bytes_max{};
    std::vector<Alarm> alarms{};
    std::vector<std::uint16_t> missed{};  // It cannot reach these members.
};

// What this member knows about one member of the cluster.
struct MemberView {
    statemachine::Member member{};           // This has the current address.
    std::string client_address{};            // This is empty until the first report.
    std::optional<std::uint64_t> applied{};  // This comes from the last report.
    // It is so many commands behind this member. While reports arrive, this is as of the last one.
    std::optional<std::uint64_t> lag{};
    std::optional<std::chrono::milliseconds> last_contact{};  // The age of its last message.
    std::string version{};
    bool stands_still{};      // It cannot write to its disk, so it responds but does not vote.
    bool needs_snapshot{};    // It is fetching, holding or installing a snapshot.
    std::uint64_t durable{};  // It last reported this slot for the state on its disk.
    statemachine::FormatLevel newest_level{};  // Its program supports this; 0 if unknown.
    statemachine::FormatLevel marked{};        // It reported this mark of its directory.
    std::optional<std::chrono::milliseconds> last_report{};  // The age of its levels.
    std::uint64_t compared{};  // Its state last matched this member's at this revision.
    bool is_connected{};       // This member's connection to it is open, or it is this member.
    bool has_dialled{};        // Its own connection to this member is open.
    bool is_cut_off{};         // There is a leader, but it has not reached it for seconds.
    std::vector<std::uint16_t> unheard_by{};  // These cannot reach it, but this member can.
    std::optional<Condition> condition{};     // An absent member has none.
};

// What a member knows about itself and the others at one moment.
struct Status {
    std::uint16_t member_id{};
    std::string name{};
    std::string role{};         // This is "leader", "follower" or "learner".
    std::uint16_t leader_id{};  // This is 0 if no leader is known.
    std::uint64_t ballot{};
    // These three are revisions. The first is an estimate while the member executes a backlog.
    std::uint64_t chosen{};
    std::uint64_t applied{};
    std::uint64_t durable_applied{};  // That of the state on the disk.
    Slot chosen_slot{};
    Slot applied_slot{};
    Slot durable_slot{};
    std::uint64_t epoch{};
    std::uint64_t alpha{};
    std::string cluster_id{};
    std::string version{};
    std::uint64_t boot{};
    bool ready{};
    std::string not_ready_reason{};
    std::uint64_t sessions{};
    std::uint64_t keys{};
    std::uint64_t key_bytes{};
    std::uint64_t waiting{};    // So many clients wait for a lock here.
    std::uint64_t log_bytes{};  // So many bytes are in use.
    std::uint64_t log_bytes_max{};
    std::uint64_t log_oldest{};  // The log begins at this slot.
    std::uint64_t state_bytes{};
    std::uint64_t state_bytes_max{};
    std::uint64_t volume_free_bytes{};   // This is the volume of the data directory.
    std::uint64_t state_memory_bytes{};  // This is an estimate.
    std::uint64_t state_memory_bytes_max{};
    std::uint64_t memory_used_bytes{};  // This refers to the tightest limit.
    std::uint64_t memory_limit_bytes{};
    std::uint64_t history_floor{};
    std::uint64_t idempotency_keys{};
    std::uint64_t idempotency_clients{};  // Counts the client IDs of sequenced keys.
    std::uint64_t versions{};             // Counts old values of keys, and deletions.
    std::uint64_t version_bytes{};
    std::uint64_t versions_floor{};
    std::uint64_t messages_dropped{};  // Counts peer messages that met a full queue.
    std::vector<std::pair<std::string_view, std::uint64_t>> messages_sent{};  // By Paxos kind.
    std::uint64_t elections{};  // Counts the ballots tried since this member started.
    std::uint64_t commits{};    // Counts the durable log transactions since then.
    std::uint64_t proposals{};  // Counts the commands proposed here since then.
    std::uint64_t reads{};
    std::uint64_t snapshots_sent{};  // Counts only complete snapshots.
    std::uint64_t snapshots_installed{};
    std::uint64_t snapshots_refused{};  // These were corrupt or did not match their hash.
    std::uint64_t snapshot_bytes_sent{};
    std::uint64_t snapshot_bytes_received{};
    std::vector<Alarm> alarms{};
    std::vector<statemachine::Epoch> epochs{};  // The first governs; the others are pending.
    std::string initial_cluster{};              // The bootstrap list: name=host:port,…
    statemachine::FormatLevel format_level{};   // The state is at this level.
    std::vector<MemberView> members{};          // The members of all epochs, ordered by ID.
    std::vector<statemachine::RemovedMember> removed{};  // Recent removals, oldest first.
    statemachine::MemberNumber next_member{};            // All lower IDs have been assigned.
    statemachine::MemberNumber claimable_from{};
    std::uint64_t settled{};  // A majority of the governing voters has this slot on its disks.
    bool is_stopping{};
    bool lacks_state{};                  // It has joined, but its state is older than its joining.
    statemachine::FormatLevel marked{};  // This member's directory has this mark.
    statemachine::FormatLevel wanted_level{};  // The directory gets this mark next.
    std::uint64_t compared{};  // A majority's state matched this member's up to this slot.
    bool lacks_majority{};     // It reaches no leader, and too few voters for an election.
    bool is_bootstrapping{};   // It waits for the other initial members.
};

}  // namespace gavel::core
