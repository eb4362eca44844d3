#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "statemachine/access/changes.h"
#include "statemachine/types.h"

namespace gavel::statemachine {

// The first own command of every new leader: session expiries proposed under an earlier one have
// no effect after it.
struct LeaderStart {
    MemberNumber leader{};
    bool operator==(const LeaderStart&) const = default;
};

struct OpenSession {
    std::string name{};
    DurationMs ttl{};
    DurationMs lock_delay{};
    std::string metadata{};  // JSON text, opaque here.
    // It ends by itself once it has let go of, or lost, the last lock that it held or waited for.
    bool ends_with_locks{};
    std::optional<ConsulTerms> consul{};  // With them a ttl of 0 is none.
    bool operator==(const OpenSession&) const = default;
};

// Says who stops the sessions of others, and why. A session that holds a lock is only dismissed
// (Session::dismissed), so that its work has stopped when the lock passes on.
struct Intervention {
    std::string author{};
    std::string reason{};
    bool is_immediate{};  // The locks pass on at once, whatever their holders are doing.
    bool operator==(const Intervention&) const = default;
};

// A client ends its session: locks released, waits cancelled. One that held more than a command may
// free is ended all the same, and goes on ending (SessionEnding): this command again frees more.
struct EndSession {
    SessionId session{};
    // From level 9 on: a third party ends it. That is implied if another identity owns the session.
    // The outcome of a dismissal is LockHeld.
    std::optional<Intervention> intervention{};
    bool operator==(const EndSession&) const = default;
};

// The leader lets a session lapse. Rests on the leader's LeaderStart: no effect once a later one
// has executed, so a deposed leader cannot take a session away.
struct ExpireSession {
    SessionId session{};
    Revision leader_start{};
    bool operator==(const ExpireSession&) const = default;
};

// Idempotent per (session, lock): a repeat finds the lock held, or its old place in the queue.
struct AcquireLock {
    std::string name{};
    SessionId session{};  // 0: one is opened for it, and ends with the lock or the wait.
    LockDetails details{};
    DurationMs wait{};  // 0: do not queue.
    LockMode mode{};
    // At most so many share the lock: a semaphore. 0: as many as may share any lock.
    std::uint64_t limit{};
    DurationMs ttl{};  // Of the session that is opened.
    // The wait ends when no request for it was open for so long. 0: the place stays.
    DurationMs leave_after{};
    // Of the session that is opened; from level 8 on.
    std::string session_name{};
    DurationMs lock_delay{};
    bool operator==(const AcquireLock&) const = default;
};

// By session, by token, or by both, which then must agree. A session that only waits leaves the
// queue. By force, an operator takes the lock from everybody whom session and token do not exclude,
// and ends its delay.
struct ReleaseLock {
    std::string name{};
    std::optional<SessionId> session{};
    std::optional<Token> token{};
    bool force{};
    std::string reason{};  // Of force: why, and by whom, in words.
    std::string author{};
    // Of force: the holders' sessions are only dismissed, and the outcome is LockHeld.
    bool asks_first{};
    // From level 9 on, a holder reports at most one of these about its run. A run that was not
    // started is removed, so it does not count as an attempt.
    std::optional<std::uint64_t> exit_code{};
    bool was_not_started{};
    bool operator==(const ReleaseLock&) const = default;
};

// A wait timed out. Names the acquire it ends (LockQueued::attempt): a later acquire of the same
// session keeps the place. Its outcome is LockGranted when the grant came first.
struct LeaveQueue {
    std::string name{};
    SessionId session{};
    Revision attempt{};
    // Of an absence: it counts only while this is Waiter::member. A repeat keeps the attempt.
    MemberNumber member{};
    bool operator==(const LeaveQueue&) const = default;
};

// The leader ends a lock's delay; names the revision that began it (Lock::delayed_at).
struct EndLockDelay {
    std::string name{};
    Revision delayed_at{};
    bool operator==(const EndLockDelay&) const = default;
};

// RFC 9110, section 13.1: If-Match and If-None-Match on a key's modify revision.
struct Precondition {
    enum class Kind : std::uint8_t {
        none,         // Always holds.
        absent,       // If-None-Match: *
        present,      // If-Match: *
        matches,      // If-Match: a list of revisions
        none_matches  // If-None-Match: a list of revisions
    };
    Kind kind{Kind::none};
    std::vector<Revision> revisions{};
    bool operator==(const Precondition&) const = default;
};

// A write that rests on a lock: it has an effect only while the token is live, which is looked at
// when it is executed. So a holder that was paused, and whose lock another has by now, writes
// nothing, however late its command comes.
//
// Sessions that were granted the lock by one command share its token: as long as one of them holds
// it the token is live for all, unless the guard names whose hold it is.
struct Guard {
    std::string lock{};
    Token token{};
    SessionId session{};  // 0: whoever holds the lock with that token.
    // From level 9 on: the holder must have at least so many locks under that token.
    std::uint64_t locks_held{};
    bool operator==(const Guard&) const = default;
};
// In place of a schema's revision: the value was found to fit none.
inline constexpr Revision no_schema = ~Revision{0};

// Level 9. If the writer stated no content type, this says what the value is valid as. Each form is
// also valid as those before it. The put's `content_type` then applies only to a new key.
enum class ValueForm : std::uint8_t { stated, bytes, text, json };

struct PutKey {
    std::string key{};
    Bytes value{};
    std::string content_type{};
    std::string author{};
    Precondition precondition{};
    SessionId
        session{};  // The key is ephemeral: it is deleted when this session ends. 0: it is not.
    std::optional<Guard> guard{};
    std::string reason{};
    // Of the schema that the value was found to fit by whoever proposes it; 0: there was none. The
    // put is executed only if that is the one that governs the key.
    Revision schema{};
    ValueForm form{};
    DurationMs ttl{};  // From level 9 on, the key expires after this time; 0 means never.
    bool operator==(const PutKey&) const = default;
};

struct DeleteKey {
    std::string key{};
    std::string author{};
    Precondition precondition{};
    std::optional<Guard> guard{};
    std::string reason{};
    bool operator==(const DeleteKey&) const = default;
};

// A recursive delete of "app/" covers the keys with that prefix, from level 9 on. That of "app"
// covers the key of that name, too.
inline bool names_a_tree(std::string_view name) { return name.ends_with('/'); }
inline std::string tree_of(std::string_view name) {
    return std::string(name) + (names_a_tree(name) ? "" : "/");
}

// The key itself and all keys below it, which begin with its name and a '/'.
struct DeletePrefix {
    std::string key{};
    std::string author{};
    std::optional<Guard> guard{};
    std::string reason{};
    // A tree that is too large for one command loses its first keys, with PartlyDeleted. The sender
    // then repeats the command, with that outcome's count as `deleted_before`.
    bool in_steps{};
    std::uint64_t deleted_before{};
    bool operator==(const DeletePrefix&) const = default;
};

// What a transaction demands of a key, or of a lock. Of a key that is not there, revision and
// version are 0, and no value is equal to what it has.
struct Compare {
    enum class Kind : std::uint8_t {
        exists,
        absent,
        revision,
        version,
        value,  // Byte for byte.
        json,   // Likewise, but for blanks between the tokens of JSON.
        token,  // `name` is a lock's, `number` a token that has to be live.
        string  // Like `value`, but a key with a JSON type may hold it as a JSON string.
    };
    Kind kind{};
    std::string name{};
    std::uint64_t number{};
    Bytes value{};
    SessionId session{};  // As in Guard, of a token.
    bool operator==(const Compare&) const = default;

    // The cost of such a comparison grows with the stored value.
    bool parses_json() const { return kind == Kind::json || kind == Kind::string; }
};

// What a transaction does, in this order; each operation sees what those before it did.
struct PutOperation {
    std::string key{};
    Bytes value{};
    std::string content_type{};
    SessionId session{};  // As in PutKey.
    Revision schema{};    // Likewise.
    ValueForm form{};
    DurationMs ttl{};  // As in PutKey.
    bool operator==(const PutOperation&) const = default;
};
struct DeleteOperation {
    std::string key{};
    bool recursive{};  // And all keys below it.
    bool operator==(const DeleteOperation&) const = default;
};
struct GetOperation {
    std::string key{};
    bool operator==(const GetOperation&) const = default;
};
using Operation = std::variant<PutOperation, DeleteOperation, GetOperation>;

// If all compares hold, `then` is done, else `otherwise`: all of it, at one revision, or nothing.
struct Transact {
    std::vector<Compare> compares{};
    std::vector<Operation> then{};
    std::vector<Operation> otherwise{};
    std::string author{};
    std::optional<Guard> guard{};
    std::string reason{};
    bool operator==(const Transact&) const = default;
};

// Brings a key, or every key with a prefix, back to what it was at a revision, all of them or none:
// what was changed since gets its old value as a new version, what was deleted is put again, what
// was created since is deleted. What is as it was is not touched.
struct RollBack {
    std::string target{};
    bool is_prefix{};
    Revision to{};
    std::string author{};
    std::optional<Guard> guard{};
    std::string reason{};
    // What came back when its values were judged, and by which schemas (digest_of_restored); 0: by
    // none. It is executed only if that is still so.
    std::uint64_t judged{};
    // It is executed only if the keys are still what they were at that revision; from level 4 on.
    std::optional<Revision> if_as_at{};
    // It leaves these keys and trees alone; from level 9 on.
    std::vector<std::string> except{};
    bool operator==(const RollBack&) const = default;
};

// A newcomer, which is a learner first and gets an id that was never used before. Its directory
// names it: a repeat finds the member there is. One that was registered ahead of its first start
// (incarnation 0) is claimed by whoever has its name and address.
struct AddMember {
    std::string name{};
    std::string peer_address{};
    std::uint64_t incarnation{};
    bool wants_vote{};
    FormatLevel newest_level{};  // That a program knows which registers itself; 0: the first.
    bool operator==(const AddMember&) const = default;
};
struct SetRole {
    MemberNumber member{};
    Role role{};
    bool operator==(const SetRole&) const = default;
};
struct RemoveMember {
    MemberNumber member{};
    bool operator==(const RemoveMember&) const = default;
};
// It holds at once and makes no epoch: no quorum depends on an address.
struct SetAddress {
    MemberNumber member{};
    std::string peer_address{};
    bool operator==(const SetAddress&) const = default;
};
using MemberChange = std::variant<AddMember, SetRole, RemoveMember, SetAddress>;

// Changes the member set, all or nothing; what it leaves in slot i governs from slot i+alpha on
// (S34; Paxos Made Simple, section 3). Any set with a voter may follow any set (S35).
struct ChangeMembers {
    // The number of the newest epoch, pending or not, that the sender knew: another one refuses.
    // 0: whatever it is; only where nothing but newcomers are added.
    std::uint64_t based_on{};
    std::vector<MemberChange> changes{};
    std::string author{};  // From level 4 on.
    std::string reason{};  // Likewise.
    bool operator==(const ChangeMembers&) const = default;
};

// Data directories as the members met them: from here on a member is known by its own and no other.
// The first one named counts.
struct PinMembers {
    struct Pin {
        MemberNumber member{};
        std::uint64_t incarnation{};
        bool operator==(const Pin&) const = default;
    };
    // From level 9 on, a member also records the public keys of its certificates.
    struct Key {
        MemberNumber member{};
        std::string sha256{};
        bool operator==(const Key&) const = default;
    };
    std::vector<Pin> pins{};
    std::vector<Key> keys{};
    bool operator==(const PinMembers&) const = default;
};

// Several locks, all or none, each once: granted together when each is free and its turn has come.
// A repeat finds them held, all under one token, or its old places in the queues.
struct AcquireLocks {
    struct Wanted {
        std::string name{};
        LockMode mode{};
        std::uint64_t limit{};
        bool operator==(const Wanted&) const = default;
    };
    SessionId session{};          // 0: one is opened for them, and ends with the last or the wait.
    std::vector<Wanted> locks{};  // At most locks_per_command_max.
    LockDetails details{};        // Of each.
    DurationMs wait{};            // 0: do not queue.
    DurationMs ttl{};             // Of the session that is opened.
    DurationMs leave_after{};     // As in AcquireLock.
    std::string session_name{};   // As in AcquireLock.
    DurationMs lock_delay{};      // As in AcquireLock.
    bool operator==(const AcquireLocks&) const = default;
};

// Bounds what is stored, below what Limits allow: everything, or the keys with the prefix. Replaces
// the quota that was there; without any bound there is none from then on.
struct SetQuota {
    std::string prefix{};  // Empty: of everything.
    QuotaBounds bounds{};
    bool only_replaces{};  // If-Match: *
    bool operator==(const SetQuota&) const = default;
};

// Values of keys with the prefix have to fit that JSON Schema from then on; those that are there
// stay. Here it is just a text: values are judged before they are proposed.
struct SetSchema {
    std::string prefix{};
    std::string text{};  // Empty: there is to be none.
    std::string author{};
    bool only_replaces{};  // If-Match: *
    bool is_extended{};    // As in Schema.
    bool operator==(const SetSchema&) const = default;
};

// Several sessions lapse, as ExpireSession, and end together: what one of them held goes to nobody
// else of them. One command ends no more than Limits::ended_per_command; the others stay as they
// were, and one of which something is left goes on ending by the next.
struct ExpireSessions {
    std::vector<SessionId> sessions{};
    Revision leader_start{};
    bool operator==(const ExpireSessions&) const = default;
};

// That level governs from the next slot on. Each member of the epoch has marked its directory, so
// the command has no effect if another epoch governs or is pending.
struct RaiseLevel {
    FormatLevel level{};
    std::uint64_t epoch{};
    bool operator==(const RaiseLevel&) const = default;
};

// Holds from its own revision on. Waits that it leaves without a right end with it.
struct ChangeAccess {
    AccessChange change{};
    Precondition precondition{};  // On the revision of the policy or identity.
    bool now{};                   // It revokes more sessions (statemachine/access/revocation.h).
    Intervention intervention{};  // From level 9 on.
    bool operator==(const ChangeAccess&) const = default;
};

// A member has seen these tokens in use. Tokens whose time is over end with this command and no
// other, so the leader sends an empty one when one is due.
struct NoteTokenUses {
    std::vector<TokenId> tokens{};
    bool operator==(const NoteTokenUses&) const = default;
};

// Forgets every value that the key had before its present one.
struct ErasePast {
    std::string key{};
    bool operator==(const ErasePast&) const = default;
};

// Names a session that there cannot be.
inline constexpr SessionId unknown_session = ~SessionId{0};

// One operation on keys by the rules of Consul (docs/consul.md).
struct ConsulOperation {
    enum class Verb : std::uint8_t {
        set,
        cas,
        lock,
        unlock,
        remove,
        remove_cas,
        remove_tree,  // The key of a tree is a prefix of bytes.
        prune,        // Removes as much of a tree as one command may.
        get,
        get_tree,
        check_index,
        check_session,
        check_absent,
        unknown  // It fails in its turn.
    };
    Verb verb{};
    std::string key{};
    Bytes value{};
    std::string content_type{};
    std::uint64_t flags{};
    Revision index{};
    SessionId session{};
    Revision schema{};  // As in PutKey.
    ValueForm form{};

    bool puts() const { return verb <= Verb::unlock; }
    bool writes() const { return verb <= Verb::prune; }
    bool names_a_tree() const {
        return verb == Verb::remove_tree || verb == Verb::prune || verb == Verb::get_tree;
    }
    bool operator==(const ConsulOperation&) const = default;
};

// All of them at one revision, or none. Each sees what those before it did.
struct ConsulTransact {
    std::vector<ConsulOperation> operations{};
    bool operator==(const ConsulTransact&) const = default;
};

// The leader has timed the lock-delays of that length which began at that revision.
struct EndKeyDelays {
    Revision begun{};
    DurationMs delay{};
    auto operator<=>(const EndKeyDelays&) const = default;
};

// Ends the pause of a recovered cluster (Globals::locks_paused_until) early; from level 9 on.
struct ResumeLocks {
    bool operator==(const ResumeLocks&) const = default;
};

// Stores a part of a large ApplyTree for a short time; from level 9 on, like the next four. The
// command's revision identifies the part.
struct StagePuts {
    std::string prefix{};
    std::vector<PutOperation> puts{};
    bool operator==(const StagePuts&) const = default;
};

// Frees the parts of an apply that has failed.
struct DiscardPuts {
    std::string prefix{};
    std::vector<Revision> parts{};
    bool operator==(const DiscardPuts&) const = default;
};

// Writes those of the puts that differ from their keys, all at one revision or none. It is refused
// unless one RollBack of the prefix could undo it. Every put is below the prefix and has no
// session or TTL.
struct ApplyTree {
    std::string prefix{};
    std::vector<Revision> parts{};  // These hold further puts, and are used up.
    std::vector<PutOperation> puts{};
    bool prunes{};                       // It deletes the other permanent keys with the prefix.
    std::optional<Revision> if_as_at{};  // As in RollBack.
    std::string author{};
    std::optional<Guard> guard{};
    std::string reason{};
    bool operator==(const ApplyTree&) const = default;
};

// Names the state of a prefix at a revision, and keeps its values.
struct SetTag {
    std::string name{};
    std::string prefix{};
    std::optional<Revision> revision{};  // The default is the current one.
    bool replaces{};
    std::string author{};
    std::string reason{};
    bool operator==(const SetTag&) const = default;
};

struct RemoveTag {
    std::string name{};
    std::string prefix{};
    bool operator==(const RemoveTag&) const = default;
};

// Removes a job with the records of its runs, unless one is running; from level 9 on.
struct ForgetJob {
    std::string lock{};
    bool operator==(const ForgetJob&) const = default;
};

// Deletes the keys whose TTLs have elapsed, the earliest first and at most
// Limits::expired_per_command of them; from level 9 on. Only the leader proposes it.
struct ExpireKeys {
    bool operator==(const ExpireKeys&) const = default;
};

using Command =
    std::variant<LeaderStart, OpenSession, EndSession, ExpireSession, AcquireLock, ReleaseLock,
                 LeaveQueue, EndLockDelay, PutKey, DeleteKey, ChangeMembers, PinMembers,
                 AcquireLocks, Transact, DeletePrefix, RollBack, SetQuota, SetSchema,
                 ExpireSessions, RaiseLevel, ChangeAccess, NoteTokenUses, ErasePast, ConsulTransact,
                 EndKeyDelays, ResumeLocks, StagePuts, DiscardPuts, ApplyTree, SetTag, RemoveTag,
                 ForgetJob, ExpireKeys>;

// A client's Idempotency-Key and what it was used for: the same key with another fingerprint is
// refused.
struct IdempotencyKey {
    std::string key{};
    std::uint64_t fingerprint{};
    // From level 8 on: the state is close to its share of memory or disk space on the member that
    // received the request.
    bool storage_is_low{};
    bool operator==(const IdempotencyKey&) const = default;
};

// What stands in a slot.
struct Entry {
    RequestId request{};
    TimeMs stamp{};  // Set by the leader when it proposes.
    std::optional<IdempotencyKey> idempotency{};
    Command command{};
    // Set by the leader, too: a disk has no room for more, so what would add to the state is
    // refused.
    bool spares_room{};
    std::optional<Reading> reading{};  // The leader's, too, from level 2 on.
    Caller caller{};                   // From level 3 on.
    bool operator==(const Entry&) const = default;
};

}  // namespace gavel::statemachine
