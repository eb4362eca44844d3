#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/outcomes.h"
#include "statemachine/types.h"

namespace gavel::statemachine {

enum class ReleaseReason : std::uint8_t { released, session_ended, session_expired, forced };

struct Session {
    SessionId id{};
    std::string name{};
    DurationMs ttl{};
    DurationMs lock_delay{};
    std::string metadata{};
    TimeMs created_at{};
    bool ends_with_locks{};  // OpenSession
    // Why it has ended, while commands still free what it held; none: it lives.
    std::optional<ReleaseReason> ending{};
    IdentityId owner{};
    // An operator wants one of its locks. It is kept alive no more and acquires nothing, and has
    // all that it has until it lets go or lapses. 0: nobody has asked.
    Revision dismissed{};
    std::string dismissed_by{};
    std::string dismissed_for{};
    std::string dismissed_identity{};     // From level 9 on; as in KeyValue.
    std::optional<ConsulTerms> consul{};  // OpenSession

    bool has_ttl() const { return ttl != 0 || !consul; }
    bool operator==(const Session&) const = default;
};

// One session's hold of a lock. A row of its own, so that who comes to a lock that a thousand share
// leaves the rows of the others alone.
struct Holder {
    std::string lock{};
    SessionId session{};
    Token token{};
    TimeMs since{};
    LockDetails details{};
    LockMode mode{};
    std::uint64_t limit{};  // AcquireLock; the same of all who share a lock or wait to.
    bool operator==(const Holder&) const = default;
};

struct LastRelease {
    SessionId session{};
    Token token{};
    TimeMs at{};
    Revision revision{};
    ReleaseReason reason{};
    std::string author{};        // Of a release by force.
    std::string comment{};       // Likewise: the reason that was given.
    std::string identity{};      // Likewise; as in KeyValue.
    std::string session_name{};  // From level 4 on.
    bool operator==(const LastRelease&) const = default;
};

// What is remembered of a lock beside who holds it and who waits; none if there is nothing.
struct Lock {
    std::string name{};
    std::optional<LastRelease> last_release{};
    DurationMs delay{};     // Nobody is granted the lock until EndLockDelay; 0: no delay.
    Revision delayed_at{};  // What began the delay, and when.
    TimeMs delayed_since{};
    TimeMs delay_ends{};       // By the age clock; 0: the delay began at level 1, or there is none.
    IdentityId delay_owner{};  // The delay counts against this identity, from level 8 on.
    bool operator==(const Lock&) const = default;
};

// A place in a lock's queue; places are ordered by `place`. An acquire of several locks has one in
// the queue of each, with the same `place`.
struct Waiter {
    std::string lock{};
    SessionId session{};
    Revision place{};    // Revision of the first acquire: the place in the queue.
    Revision attempt{};  // Revision of the latest acquire.
    DurationMs wait{};   // Of the latest acquire.
    TimeMs since{};
    LockDetails details{};
    std::string idempotency_key{};  // Whose outcome the grant completes; may be empty.
    LockMode mode{};
    std::uint64_t limit{};
    Caller caller{};  // Of the latest acquire: the wait ends with its right.
    IdentityId identity{};
    DurationMs leave_after{};  // Of the latest acquire.
    MemberNumber member{};     // That its latest request came through; only with `leave_after`.
    bool operator==(const Waiter&) const = default;
};

// What is remembered of a lock that has been acquired for runs; from level 9 on, like JobRun.
struct Job {
    std::string lock{};
    // These three are the RunTerms of the latest run.
    DurationMs every{};
    DurationMs offset{};
    std::uint64_t attempts{};
    TimeMs created_at{};
    TimeMs succeeded_at{};     // The latest successful run ended then; 0 if there was none.
    std::uint64_t failures{};  // So many runs have failed or were interrupted since then.
    std::string forgotten{};   // This is the highest label whose records have been discarded.
    IdentityId owner{};        // The job counts against this identity.
    bool operator==(const Job&) const = default;
};

// One grant of a job's lock.
struct JobRun {
    std::string lock{};
    Token token{};
    std::string label{};
    std::uint64_t attempt{};  // The first run of a label has the number 1.
    SessionId session{};
    std::string host{};      // This is the name of the session.
    std::string identity{};  // As in KeyValue.
    TimeMs started_at{};
    TimeMs ended_at{};  // This is 0 while it is running.
    RunState state{};
    std::uint64_t exit_code{};  // This is 0 unless it has failed.
    bool operator==(const JobRun&) const = default;
};

// There may be millions, so its texts are Bytes: most are empty, or the same in many keys.
struct KeyValue {
    std::string key{};
    Bytes value{};
    Bytes content_type{};
    Bytes author{};
    Revision created{};
    Revision modified{};
    std::uint64_t version{};  // 1 when created, one more with each put.
    TimeMs modified_at{};
    SessionId session{};  // Whose end deletes the key; 0: it stays.
    Bytes reason{};
    // Of the deletion that its creation followed; 0: of none that was remembered.
    Revision deleted_before{};
    Revision schema{};  // That it was found to fit; 0: none governed the key.
    Bytes identity{};   // That made the change; empty: anonymous, or the cluster.
    KeyMarks marks{};
    // From level 9 on: the TTL of the put, and its end by the age clock. Both are 0 without a TTL.
    DurationMs ttl{};
    TimeMs expires_at{};

    // The session whose end deletes or releases the key; 0: none.
    SessionId tied_to() const { return session != 0 ? session : marks.holder; }
    bool operator==(const KeyValue&) const = default;
};

// Nobody acquires the key for a while, for its holder's session has ended. The key may be gone.
struct KeyDelay {
    std::string key{};
    Revision begun{};
    DurationMs delay{};
    IdentityId owner{};  // The delay counts against this identity, from level 8 on.
    bool operator==(const KeyDelay&) const = default;
};

struct KeyDeletion {
    std::string key{};
    Revision revision{};
    std::uint64_t version{};  // Of the value that it ended.
    TimeMs at{};
    std::string author{};
    std::string reason{};
    std::string identity{};  // As in KeyValue.
    bool is_expiry{};        // As in KeyDeletedEvent.
    bool operator==(const KeyDeletion&) const = default;
};

// A put or a deletion: what the key was from then on.
using KeyRecord = std::variant<Ptr<KeyValue>, Ptr<KeyDeletion>>;
Revision revision_of(const KeyRecord& change);

// A piece of a key's past: a value that was replaced or deleted, or a deletion.
struct PastVersion {
    KeyRecord change{};
    // When it became the past; a deletion is so at once, though the key may be gone to this day.
    Revision over{};
    TimeMs over_at{};  // By the age clock.
};

// What watchers see. All events of one revision belong together; `index` orders them within it.
struct KeyPutEvent {
    Ptr<KeyValue> value{};
};
struct KeyDeletedEvent {
    std::string key{};
    std::uint64_t version{};
    bool is_expiry{};  // From level 9 on: the key's own TTL has elapsed.
};
struct LockEvent {
    // The last one is an operator's, of a delay that nobody held the lock beside; session and token
    // are then those of its last release.
    enum class Change : std::uint8_t { acquired, released, expired, broken, delay_ended };
    std::string lock{};
    Change change{};
    SessionId session{};
    Token token{};
    LockMode mode{};
    std::string author{};    // Of what was done by force.
    std::string comment{};   // Likewise: the reason that was given.
    std::string identity{};  // Likewise; as in KeyValue.
    bool is_forced() const { return change == Change::broken || change == Change::delay_ended; }
    bool operator==(const LockEvent&) const = default;
};
// A change of the member set: decided at the event's revision, governing from `first_slot` on.
struct MemberEvent {
    enum class Change : std::uint8_t { added, removed, role_changed, moved };
    MemberNumber member{};
    std::string name{};
    std::string peer_address{};
    Change change{};
    Role role{};  // From then on; of one that was removed, until then.
    std::uint64_t epoch{};
    std::uint64_t first_slot{};
    bool operator==(const MemberEvent&) const = default;
};
using EventBody = std::variant<KeyPutEvent, KeyDeletedEvent, LockEvent, MemberEvent>;

// Who deleted keys or changed the members, and why; from level 4 on. Other events tell that
// themselves. One command may delete thousands of keys, so all its events share one.
struct Signature {
    std::string author{};
    std::string reason{};
    std::string identity{};  // As in KeyValue.
};

struct Event {
    Revision revision{};
    std::uint32_t index{};
    bool last{};  // The last of its revision: a stream may be resumed after it.
    EventBody body{};
    // Those of its Change, which alone is stored.
    TimeMs at{};
    Ptr<Signature> signature{};
};

// One revision's events, as kept for watches that resume.
struct Change {
    Revision revision{};
    TimeMs at{};
    std::vector<Event> events{};
    Ptr<Signature> signature{};  // Null: nobody signed, or no event needs it.
};

// Consecutive records of the change log (statemachine/history/log_record.h); from level 9 on.
struct LogSegment {
    std::uint64_t number{};  // A later segment has a higher one.
    Bytes records{};
    bool operator==(const LogSegment&) const = default;
};

// Entries of a history up to `through` may have been discarded for the names that start with
// `pattern`; from level 8 on.
struct HistoryGap {
    enum class Kind : std::uint8_t { watch_history, key_history };
    Kind kind{};
    std::string pattern{};
    Revision through{};
    bool operator==(const HistoryGap&) const = default;
};

// A number of a member's request window, with its first outcome; below level 9.
struct RequestRecord {
    RequestId request{};
    Revision revision{};
    Outcome outcome{};
};

struct IdempotencyRecord {
    std::string key{};
    std::uint64_t fingerprint{};
    Revision revision{};
    TimeMs expires_at{};  // By the age clock.
    Outcome outcome{};
    IdentityId owner{};  // Each identity has keys of its own.
};

// Names a plain idempotency key or a client id, by a 128-bit hash of its text.
struct WriteName {
    std::uint64_t high{};
    std::uint64_t low{};
    IdentityId owner{};  // Each identity has names of its own.
    auto operator<=>(const WriteName&) const = default;
};

// The part of the table of plain keys that a record counts against: the shared part, or a reserve.
enum class KeyPool : std::uint8_t { shared, deletes, locks, administration };

// The outcome of a write with an idempotency key; from level 8 on.
struct WriteRecord {
    WriteName name{};
    std::uint64_t sequence{};  // 0: the key is a plain one.
    std::uint64_t fingerprint{};
    Revision revision{};
    TimeMs at{};  // By the age clock.
    KeyPool pool{};
    Outcome outcome{};
    bool operator==(const WriteRecord&) const = default;
};

// What values of keys with the prefix have to fit.
struct Schema {
    std::string prefix{};
    std::string text{};  // A JSON Schema; opaque here.
    std::string author{};
    Revision revision{};  // Of the command that set it.
    TimeMs set_at{};
    // The text is read by the rules of level 9, which enforce more than those before.
    bool is_extended{};
    bool operator==(const Schema&) const = default;
};

// What an operator allows to be stored.
struct Quota {
    std::string prefix{};  // Empty: of everything.
    QuotaBounds bounds{};
    bool operator==(const Quota&) const = default;
};

// A name for the state of a prefix; from level 9 on, like the next two.
struct Tag {
    Revision id{};  // This is the revision of the command that set it.
    std::string name{};
    std::string prefix{};
    Revision revision{};
    std::uint64_t keys{};
    std::uint64_t bytes{};  // Of names and values together.
    TimeMs set_at{};
    std::string author{};
    std::string reason{};
    std::string identity{};  // As in KeyValue.
    bool operator==(const Tag&) const = default;
};

// A key as it was at the revision of a tag.
struct TaggedValue {
    Revision tag{};  // Tag::id
    Ptr<KeyValue> value{};
};

// The puts of a StagePuts.
struct StagedPart {
    Revision id{};  // This is the revision of that command.
    std::string prefix{};
    std::vector<PutOperation> puts{};
    TimeMs at{};  // By the age clock.
    bool operator==(const StagedPart&) const = default;
};

// A member that left: its id is never used again.
struct RemovedMember {
    MemberNumber id{};
    std::string name{};
    std::uint64_t first_slot{};  // From here on it was no member.
    // From level 2 on: where it is called on, and since when by the age clock.
    std::string peer_address{};
    TimeMs left_at{};
    bool operator==(const RemovedMember&) const = default;
};

// The public key of a certificate that a member has used.
struct MemberKey {
    MemberNumber member{};
    std::string sha256{};
    // A recovery replaces the members without removing them, so it leaves this false.
    bool is_removed{};
    bool operator==(const MemberKey&) const = default;
};
inline constexpr std::size_t key_digest_bytes_max = 64;
inline constexpr std::size_t keys_per_member_max = 8;
inline constexpr std::size_t removed_keys_max = 256;

// The longest TTL plus lock-delay of the locks that were granted in two consecutive periods.
struct LongestLeases {
    DurationMs current{};
    DurationMs previous{};
    TimeMs period_began{};  // By the age clock.
    bool operator==(const LongestLeases&) const = default;
};

// Records which of a member's latest requests have been executed.
struct RequestWindow {
    MemberNumber member{};
    std::uint64_t boot{};     // This is the newest run of the member that has sent a request.
    std::uint64_t highest{};  // The window ends with this request number.
    std::string executed{};   // This has one bit for each number modulo Limits::request_window.
    bool operator==(const RequestWindow&) const = default;
};

// What belongs to no row: written with every commit of rows, in the same transaction.
struct Globals {
    Slot slot{};    // The latest one that was executed.
    TimeMs time{};  // The date of the latest command.
    Revision leader_start{};
    // When the first leader started: tells a cluster from one made before from the same list.
    TimeMs founded_at{};
    std::uint64_t alpha{};
    std::vector<Epoch> epochs{};  // Those that govern slots above `slot`, pending ones included.
    MemberNumber next_member{};   // Every id below it was given out.
    std::vector<RemovedMember> removed{};  // The latest Limits::removed_members, oldest first.
    Revision history_floor{};              // Every change above it is in the history.
    std::uint64_t rows_hash{};  // Sum over all rows of their hashes: equal on equal states.
    // From here on, a key of which nothing tells that it was there was not there.
    Revision versions_floor{};
    FormatLevel level = first_level;
    // From level 2 on. The age clock begins at the date of that rise, so older ages go on.
    TimeMs elapsed{};
    Reading reading{};  // Of the latest command, with the highest ballot so far.
    // Likewise. Members with lower ids had their directories at that rise, recorded or not.
    MemberNumber claimable_from{};
    // From level 6 on: the latest change of any key, and of any session of Consul's API. The rise
    // counts as one of both.
    Revision keys_changed{};
    Revision sessions_changed{};
    // From level 8 on: the revision and age clock time of the latest client record that was
    // evicted.
    Revision clients_floor{};
    TimeMs clients_floor_at{};
    // From level 9 on. A recovered cluster keeps the fingerprint of the one that it replaces, and
    // grants no lock until that one's holders must have stopped.
    std::uint32_t inherited_fingerprint{};
    TimeMs locks_paused_until{};  // By the age clock; 0 if locks are not paused.
    LongestLeases longest_leases{};
    std::vector<MemberKey> member_keys{};          // From level 9 on. The oldest is first.
    std::vector<RequestWindow> request_windows{};  // From level 9 on.
    // From level 9 on. Counts the commands that were not the first of their slot.
    std::uint64_t batched{};
    // From level 9 on: the number and the records of the change log's last segment. The number is 0
    // until the history has been moved into that log.
    std::uint64_t next_segment{};
    std::string open_segment{};
    // From level 9 on: the latest erasure of a key's history. Older copies of the state on disk may
    // still hold the erased values.
    Revision erased_at{};

    Revision revision() const { return slot.number + batched; }
    bool operator==(const Globals&) const = default;
};

enum class Table : std::uint8_t {
    sessions = 1,
    locks = 2,
    waiters = 3,
    keys = 4,
    history = 5,
    requests = 6,
    idempotency = 7,
    versions = 8,
    schemas = 9,
    quotas = 10,
    holders = 11,
    access = 12,
    delays = 13,
    writes = 14,
    gaps = 15,
    segments = 16,
    tags = 17,
    tagged = 18,
    staged = 19,
    jobs = 20,
    runs = 21
};

// Names a row. Keys have at most row_key_bytes_max bytes, and are ordered bytewise:
//   sessions, history   8 bytes, big-endian id or revision
//   segments            8 bytes, big-endian number
//   tags, staged        8 bytes, big-endian id
//   tagged              8 bytes, big-endian id of the tag, and the key's name
//   locks, keys, delays the name
//   jobs                the lock's name
//   runs                8 bytes, big-endian token, and the lock's name
//   waiters             8 bytes, big-endian place, and the lock's name
//   requests            2 bytes member, 8 bytes number modulo the window, big-endian
//   versions            the key's name, and 8 bytes, big-endian revision
//   idempotency         8 bytes, big-endian hash64 of the key, and its first 255 bytes; of an
//                       identity's key also 8 bytes, big-endian owner
//   holders             8 bytes, big-endian session, and the lock's name
//   schemas, quotas     a slash, for no key may be empty, and the prefix
//   access              'i', 'j' or 'p' and the name of an identity, issuer or policy; 's' for the
//                       switch; 't' and 8 bytes, big-endian id of a token
//   writes              'k' and 8 bytes, big-endian revision of a plain key; 'c' and the 24 bytes,
//                       big-endian, of a client's WriteName
//   gaps                'w' for the watch history or 'k' for the key history, and the pattern
struct RowKey {
    Table table{};
    std::string key{};
    auto operator<=>(const RowKey&) const = default;
};

// monostate: the row is gone.
using RowValue = std::variant<std::monostate, Ptr<Session>, Ptr<Lock>, Ptr<Waiter>, Ptr<KeyValue>,
                              Ptr<Change>, Ptr<RequestRecord>, Ptr<IdempotencyRecord>, Ptr<Holder>,
                              Ptr<PastVersion>, Ptr<Quota>, Ptr<Schema>, Ptr<AccessSwitch>,
                              Ptr<Policy>, Ptr<Identity>, Ptr<AccessToken>, Ptr<KeyDelay>,
                              Ptr<WriteRecord>, Ptr<HistoryGap>, Ptr<Issuer>, Ptr<LogSegment>,
                              Ptr<Tag>, Ptr<TaggedValue>, Ptr<StagedPart>, Ptr<Job>, Ptr<JobRun>>;

struct Row {
    Row() = default;
    // For emplace_back(), which saves a move: that is dear with so many alternatives.
    template <class Key = RowKey, class Value = RowValue>
    Row(Key&& its_key, Value&& its_value)
        : key(std::forward<Key>(its_key)), value(std::forward<Value>(its_value)) {}

    RowKey key{};
    RowValue value{};
};

}  // namespace gavel::statemachine
