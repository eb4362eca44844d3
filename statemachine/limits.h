#pragma once

#include <cstddef>
#include <cstdint>

namespace gavel::statemachine {

// Bounds of the replicated state. A command that would pass one is refused, alike on every member:
// these numbers are part of the format level, not options. docs/limits.md has the table.
struct Limits {
    std::size_t sessions = 200'000;
    // Held locks, over all sessions; each holder counts. Past it nobody is granted a lock at once;
    // who waits still gets it, so that there may be as many more as may wait.
    std::size_t locks_held = 200'000;
    std::size_t locks_per_session = 4'096;   // Held and waited for.
    std::size_t holders_per_lock = 4'096;    // That share it, below level 8: holder_limit.h.
    std::size_t waiters = 200'000;           // Places in queues, over all locks.
    std::size_t grants_per_command = 4'096;  // From queues; further ones follow at once.
    std::size_t deadlock_steps = 4'096;      // Of one search; past it the acquire just waits.
    std::size_t free_locks = 20'000;         // Free locks whose last release is remembered.
    std::size_t keys = 4'000'000;
    std::uint64_t key_bytes = 1ULL << 32;    // Keys and values together.
    std::size_t keys_per_session = 1'024;    // Ephemeral ones, which end with it.
    std::size_t deleted_at_once = 10'000;    // Keys, by one command: keys/long_names.h.
    std::uint64_t got_at_once = 4ULL << 20;  // Bytes of values, by one transaction.
    // Bytes of values that one transaction looks through as JSON: of what is stored, for the blanks
    // in it make no request larger.
    std::uint64_t compared_at_once = 4ULL << 20;
    std::size_t history_changes = 16'384;  // Revisions kept for watches that resume.
    std::uint64_t history_bytes = 16ULL << 20;
    std::size_t versions_per_key = 100;          // Old values and deletions of one key.
    std::uint64_t version_bytes = 128ULL << 20;  // Of all keys together.
    std::int64_t version_ms = 30LL * 24 * 3600 * 1000;
    std::size_t rolled_back_keys = 10'000;         // Changed by one RollBack, below level 9.
    std::size_t rolled_back_looked_at = 100'000;   // Keys with the prefix, gone ones included.
    std::uint64_t rolled_back_bytes = 4ULL << 20;  // Below level 9.
    std::size_t request_window = 4'096;            // Numbers remembered per member: RequestWindow.
    std::size_t voters = 7;
    std::size_t members = 32;          // Voters and learners of one epoch.
    std::size_t pending_epochs = 16;   // Decided, and not governing yet.
    std::size_t removed_members = 64;  // Whose names are remembered.
    // Their day ends early while there are more than half as many, but never within the first ten
    // minutes. Below level 8 there are no more, and the last tenth is for requests that free
    // something.
    std::size_t idempotency_keys = 100'000;
    std::int64_t idempotency_ms = 24LL * 3600 * 1000;
    std::int64_t idempotency_least_ms = 10LL * 60 * 1000;
    std::size_t ended_per_command = 256;  // Sessions, and what they held, that one command ends.
    std::size_t quotas = 256;             // Of prefixes, and that of everything.
    std::size_t schemas = 1'024;
    std::size_t policies = 1'024;
    std::size_t identities = 4'096;
    std::size_t tokens = 16'384;
    std::size_t invitations = 64;
    // From level 8 on (statemachine/deduplication/): plain idempotency keys, each of their three
    // reserves, and the records of the clients that send sequenced keys.
    std::uint64_t idempotency_bytes = 352ULL << 20;
    std::uint64_t idempotency_reserve_bytes = 32ULL << 20;
    std::uint64_t client_bytes = 32ULL << 20;
    // From level 8 on (statemachine/retention/): the older part of the watch history, and the gaps
    // of each of the two histories.
    std::uint64_t retained_history_bytes = 16ULL << 20;
    std::int64_t retained_history_ms = 3'600'000;  // Only at level 8.
    std::size_t history_gaps = 2'048;
    // From level 8 on. With access control, operators may exceed `sessions`, `locks_held`,
    // `waiters`, `tokens` and the number of lock-delays by the reserve.
    std::size_t operator_reserve = 1'024;
    std::size_t issuers = 64;
    // From level 9 on (statemachine/access/people.h). People do not count as `identities`. One who
    // has no token is kept as long as an idempotency key, so that a late retry is still recognised.
    std::size_t people = 4'096;
    std::size_t tokens_per_person = 64;  // Unless one of the person's policies sets a limit.
    std::int64_t idle_person_ms = 24LL * 3600 * 1000;
    // From level 9 on. With its header, a segment of the change log fits an allocation of 64 KiB.
    std::size_t segment_bytes = (64 << 10) - 8;
    // From level 9 on (statemachine/trees/): one apply or tag, all tags, and all staged parts.
    std::size_t tree_keys = 10'000;
    std::uint64_t tree_bytes = 16ULL << 20;
    std::size_t tags = 4'096;
    std::uint64_t tagged_bytes = 256ULL << 20;
    std::uint64_t staged_bytes = 128ULL << 20;
    std::int64_t staged_ms = 120'000;
    // From level 9 on (statemachine/jobs/). If all jobs together have too many records, the largest
    // job of the identity with the most loses some.
    std::size_t jobs = 4'096;
    std::size_t runs = 262'144;
    std::size_t runs_per_job = 1'000;
    std::size_t expired_per_command = 256;  // From level 9 on: keys, by one ExpireKeys.
};

// Below level 9, a command that is marked with Entry::spares_room removes so many versions of keys.
inline constexpr std::size_t versions_shed_per_command = 64;

// Bounds of single fields, of lists and of whole commands. Whatever lets something in (the API, the
// options) refuses what is beyond them, and so does whatever decodes it again (proto/): both take
// the numbers from here. A member that could not decode what was chosen would end.
inline constexpr std::size_t name_bytes_max = 400;  // Names of locks, and of keys below level 8.
inline constexpr std::size_t key_name_bytes_max = 2'048;
inline constexpr std::size_t rollback_exceptions_max = 100;
inline constexpr std::size_t run_label_bytes_max = 128;
inline constexpr std::uint64_t run_attempts_max = 16;
inline constexpr std::uint64_t exit_code_max = 255;
inline constexpr std::int64_t job_period_ms_min = 1'000;
inline constexpr std::int64_t job_period_ms_max = 366LL * 24 * 3600 * 1000;
inline constexpr std::int64_t key_ttl_ms_min = 1'000;
inline constexpr std::int64_t key_ttl_ms_max = 366LL * 24 * 3600 * 1000;
inline constexpr std::size_t tag_name_bytes_max = 63;
inline constexpr std::size_t tagged_key_overhead_bytes = 256;  // Counts for Limits::tagged_bytes.
inline constexpr std::size_t staged_parts_max = 256;           // Of one apply.
inline constexpr std::size_t puts_per_part_max = 10'000;
inline constexpr std::size_t label_bytes_max = 256;  // Session names, authors, reasons, types.
inline constexpr std::size_t metadata_bytes_max = 4'096;
inline constexpr std::size_t schema_bytes_max = 64 << 10;  // Unless it is extended.
inline constexpr std::size_t extended_schema_bytes_max = 1 << 20;
inline constexpr std::size_t value_bytes_max = 1 << 20;
inline constexpr std::size_t idempotency_key_bytes_max = 255;
inline constexpr std::size_t row_key_bytes_max = key_name_bytes_max + 11;  // state.h, RowKey.
inline constexpr std::size_t member_name_bytes_max = 63;  // Those that are decoded: a label.
// HOST:PORT, of a member. The longest hosts do not go with every port.
inline constexpr std::size_t address_bytes_max = 256;
inline constexpr std::size_t member_changes_max = 64;  // In one command.
// Of a transaction: what it compares and what it does, in both branches together.
inline constexpr std::size_t transaction_parts_max = 128;
// Each release of a key puts its value into the history, and one change must fit a snapshot's row.
inline constexpr std::size_t released_bytes_max = 2U << 20U;
inline constexpr std::size_t consul_operations_max = 64;
inline constexpr std::size_t locks_per_command_max = 64;
inline constexpr std::size_t deadlock_cycle_max = 16;     // Waits that are told of a cycle.
inline constexpr std::size_t expired_sessions_max = 256;  // In one command.
inline constexpr std::size_t leases_max = 1'000;          // Asked for at once: those of a page.
inline constexpr std::size_t access_name_bytes_max = 63;  // Of identities and policies.
inline constexpr std::size_t rules_per_policy_max = 64;
inline constexpr std::size_t listed_per_identity_max = 16;  // Policies, and certificates.
inline constexpr std::size_t caller_names_max = 16;         // Of its certificate.
inline constexpr std::size_t token_digest_bytes = 32;
inline constexpr std::size_t noted_tokens_max = 1'024;  // In one command.
inline constexpr std::int64_t token_ttl_ms_max = 3'660LL * 24 * 3600 * 1000;
inline constexpr std::size_t issuer_text_bytes_max = 512;  // Each text of an issuer but its keys.
inline constexpr std::size_t issuer_keys_bytes_max = 64 << 10;
inline constexpr std::size_t issuer_ca_bytes_max = 16 << 10;
inline constexpr std::size_t rules_per_issuer_max = 64;
inline constexpr std::size_t claims_per_rule_max = 8;
inline constexpr std::size_t grants_per_issuer_max = 256;
inline constexpr std::size_t grant_bytes_max = 1'024;  // Its claims and patterns together.
inline constexpr std::size_t subject_bytes_max = 512;
inline constexpr std::int64_t sign_in_ttl_ms_max = 24LL * 3600 * 1000;
inline constexpr std::int64_t rotation_grace_ms_max = 24LL * 3600 * 1000;
// Encoded: a value of the largest size and what goes with it.
inline constexpr std::size_t command_bytes_max = value_bytes_max + (64 << 10);
// A segment of the change log is larger than Limits::segment_bytes only if it has a single record.
inline constexpr std::size_t segment_bytes_max = value_bytes_max + (64 << 10);
inline constexpr std::size_t commands_per_slot_max = 256;

}  // namespace gavel::statemachine
