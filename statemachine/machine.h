#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "statemachine/commands.h"
#include "statemachine/history/changes.h"
#include "statemachine/keys/key_view.h"
#include "statemachine/keys/past.h"
#include "statemachine/limits.h"
#include "statemachine/locks/lock_activity.h"
#include "statemachine/outcomes.h"
#include "statemachine/rows/row_measure.h"
#include "statemachine/state.h"
#include "statemachine/subject.h"
#include "statemachine/views.h"

namespace gavel::statemachine {

struct AccessState;
class ChangeLog;
class Jobs;
class PreparedRows;
class Rights;
class Tags;

// What executing one command did.
struct Applied {
    RequestId request{};  // Whose command it was; all zero for a no-op.
    Revision revision{};  // Of the first execution, when this was a repeat.
    bool repeated{};      // Seen before: nothing changed, the outcome is the first one.
    Outcome outcome{};
    std::vector<Event> events{};  // For watchers and for those who wait for a lock.
    std::vector<Row> changed{};   // Each row at most once, with its value after the command.
    // What a transaction's gets found, in order. Null: no such key, or, of a repeat, a value that
    // has been replaced since; the outcome tells which.
    std::vector<Ptr<KeyValue>> got{};
    Ptr<Rights> certified{};  // Whom the caller's certificate proved. Null: it came without one.
    // The lock waits that began or ended. This view is valid until the next apply().
    std::span<const WaitEvent> waits{};
    std::uint64_t changed_text_bytes{};  // The sum of RowMeasure::text_bytes over `changed`.
};

// The replicated state: sessions, locks, keys, and what has been seen of requests. A plain data
// structure: equal sequences of entries leave equal states, outcomes and hashes (S27). Pure, owned
// by one thread. docs/architecture.md tells how it is driven; Limits bounds all of it.
class Machine {
public:
    // A fresh state at slot 0, whose first epoch governs from slot 1.
    Machine(Limits limits, std::uint64_t alpha, std::vector<Member> members);
    ~Machine();
    Machine(Machine&&) noexcept;
    Machine& operator=(Machine&&) noexcept;

    // Executes a command at the next revision. `slot` is the next one, or the current one again for
    // the later commands of a batch. A state is stored and compared only between slots.
    Applied apply(Slot slot, const Entry& entry);
    // The same for a no-op, which changes nothing else.
    void apply_noop(Slot slot);
    // Makes the execution of these commands faster, and changes nothing.
    void prefetch(std::span<const std::optional<Entry>> entries) const;

    // Restores a state from its rows, in any order (sorted by key is fastest), then its globals.
    // False from finish_load: the rows' hash differs from what the globals say, or no commands can
    // have left such epochs.
    void load(Row row);
    void load_prepared(PreparedRows rows);
    [[nodiscard]] bool finish_load(const Globals& globals);

    const Globals& globals() const;
    Slot slot() const { return globals().slot; }
    Revision revision() const { return globals().revision(); }
    // Of everything replicated; equal at equal applied slots on all members.
    std::uint64_t hash() const;
    // The estimate covers every row, and is current also while a state is being loaded.
    StateMemory memory() const;
    void check_invariants() const;
    const Limits& limits() const;
    // False also where that is so long ago that it is not known any more.
    bool has_executed(const RequestId& request) const;
    // Every row there is, ordered by key: what a snapshot of this state holds. For tests and for
    // comparing; a member's own snapshots are taken from its storage.
    std::vector<Row> rows() const;
    std::vector<Row> unsorted_rows() const;

    // Never null. Another object after each change.
    const Ptr<AccessState>& access() const;
    IdentityUsage usage_of(IdentityId identity) const;
    // Why the command would be refused if it were the next one.
    std::optional<Denied> denial(const Caller& caller, const Command& command) const;
    std::optional<Denied> denial_of_keep_alive(const Caller& caller, SessionId session) const;
    // Returns the live sessions that a change revokes, after it has been applied to `before`.
    std::vector<SessionId> sessions_revoked_by(const ChangeAccess& command,
                                               const AccessState& before) const;

    // Views, valid until the next apply(); the Ptrs in them are immutable and may be kept.
    Ptr<Session> session(SessionId id) const;  // Null: it has ended, or never was.
    const std::map<SessionId, Ptr<Session>>& sessions() const;
    std::vector<SessionId> sessions_of(IdentityId owner, SessionId after, std::size_t limit) const;
    // Ended, but something that they held is still to be freed.
    const std::map<SessionId, Ptr<Session>>& ending_sessions() const;
    // Names of locks, at most so many, and how many there are in all.
    std::vector<std::string> held_by(SessionId id, std::size_t most = SIZE_MAX) const;
    std::vector<std::string> waited_for_by(SessionId id, std::size_t most = SIZE_MAX) const;
    std::size_t held_count_of(SessionId id) const;
    std::size_t waited_for_count_of(SessionId id) const;
    std::size_t key_count_of(SessionId id) const;  // Its ephemeral keys, and those that it holds.
    // None: never held, or forgotten.
    std::optional<LockView> lock(std::string_view name, LockShown shown) const;
    std::optional<LockView> lock(std::string_view name) const { return lock(name, {}); }
    Ptr<Holder> holder(std::string_view lock, SessionId session) const;  // Null: does not hold it.
    Ptr<Waiter> waiter(std::string_view lock, SessionId session) const;  // Null: does not wait.
    std::size_t queue_length(std::string_view lock) const;
    std::size_t contender_count(std::string_view lock) const;  // Its holders and waiters.
    // One that holds the lock with that token; null: nobody does.
    Ptr<Holder> holder_with(std::string_view lock, Token token) const;
    // By that session; 0: by anybody.
    bool is_live(std::string_view lock, Token token, SessionId session = 0) const;
    // Waiter::place, found without counting; 0: does not wait.
    Revision place(std::string_view name, SessionId session) const;
    Revision attempt(std::string_view name, SessionId session) const;  // Waiter::attempt; likewise.
    // 1 is next; 0: does not wait.
    std::uint64_t position(std::string_view name, SessionId session) const;
    // Locks and keys with the prefix, strictly after `after` (when not empty), at most `limit`.
    std::vector<LockView> locks(std::string_view prefix, std::string_view after, std::size_t limit,
                                LockShown shown) const;
    // The same of the locks that somebody waits for.
    std::vector<LockView> waited_locks(std::string_view prefix, std::string_view after,
                                       std::size_t limit, LockShown shown) const;
    const LockActivity& lock_activity() const;
    // All, by place, one for each place: for a new leader's timers.
    std::vector<Ptr<Waiter>> waiters() const;
    std::vector<Ptr<Lock>> delayed_locks() const;
    std::vector<EndKeyDelays> ends_of_key_delays() const;
    Ptr<KeyValue> key(std::string_view key) const;
    std::vector<Ptr<KeyValue>> keys(std::string_view prefix, std::string_view after,
                                    std::size_t limit) const;
    // About how many keys have the prefix, with those that had it; counted up to `most`.
    std::size_t name_count(std::string_view prefix, std::size_t most) const;
    std::size_t key_count() const;
    std::size_t key_count(std::string_view prefix) const;
    std::uint64_t key_bytes() const;
    std::uint64_t key_bytes(std::string_view prefix) const;
    // The latest put, or the latest deletion that is remembered; 0: none. It looks at every name
    // with the prefix.
    Revision last_change(std::string_view name, bool is_prefix) const;
    // Returns the outcome and the events that a command on keys would have as the next one. It runs
    // the command's own code, and changes nothing.
    Applied look(const Command& command) const;
    // See estimate_cost() in statemachine/rules/rules.h. The second one assumes that the locks of
    // an acquire are contended by the time it is executed.
    std::uint64_t cost_of(const Command& command, const Caller& caller = {}) const;
    std::uint64_t contended_cost_of(const Command& command) const;
    // What keys were at a revision, which is not above revision(). A list looks at so many names
    // and no more, and may end before `limit` is reached.
    KeyAt key_at(std::string_view key, Revision revision) const;
    KeysAt keys_at(std::string_view prefix, std::string_view after, std::size_t limit,
                   Revision revision) const;
    // Keeps the prefix readable at the current revision for a while (retention/list_pins.h). Pins
    // are local to this member and are not part of the state, so a read may set them.
    void pin_list(std::string_view prefix) const;
    // Returns false if there is no such pin.
    bool renew_list_pin(std::string_view prefix, Revision revision) const;
    void release_list_pin(std::string_view prefix, Revision revision) const;
    // Like keys_at(), for a prefix within the pin that was just renewed. It never fails.
    KeysAt pinned_keys(std::string_view pinned, std::string_view prefix, std::string_view after,
                       std::size_t limit, Revision revision) const;
    // Those below `before`.
    KeyChanges key_changes(std::string_view key, Revision before, std::size_t limit) const;
    // What the command would do if it were the next one.
    RollBackPlan plan(const RollBack& command) const;
    std::size_t idempotency_key_count() const;
    DeduplicationUsage deduplication_use() const;
    // When a command can next remove idempotency keys from a large table, by the age clock.
    std::optional<TimeMs> next_key_expiry() const;
    // When the TTL of a key next elapses, by the age clock, and how many keys have a TTL.
    std::optional<TimeMs> next_ttl_end() const;
    std::size_t expiring_key_count() const;
    std::optional<DurationMs> shortest_ttl() const;  // It is rounded down to a power of two.
    std::size_t version_count() const;
    std::uint64_t version_bytes() const;
    // Estimates how many slots with Entry::spares_room free this many of version_bytes().
    std::size_t slots_to_shed(std::uint64_t bytes) const;
    // By prefix.
    std::vector<Ptr<Schema>> schemas() const;
    const Tags& tags() const;
    const Jobs& jobs() const;
    // That of everything first; then by prefix.
    std::vector<QuotaView> quotas() const;
    // The changes above `since`, oldest first, at most `limit`. Complete only when
    // since >= globals().history_floor. For one name or prefix, history_floor() may be lower.
    std::vector<Ptr<Change>> history(Revision since, std::size_t limit) const;
    Revision history_floor(const Subject& subject, bool is_prefix) const;
    // See History for these two.
    ChangePage changes_after(Revision after, Selectors selectors, PageSize size) const;
    void visit_notable_events(Selectors selectors, const EventVisitor& visit) const;
    const DeletedKeys& deleted_keys() const;
    const ChangeLog* change_log() const;  // Null below level 9.

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::statemachine
