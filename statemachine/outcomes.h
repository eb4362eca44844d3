#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/exhaustive.h"
#include "statemachine/access/records.h"
#include "statemachine/types.h"

namespace gavel::statemachine {

// Nothing to tell: LeaderStart, ExpireSession, ExpireSessions, EndLockDelay, RaiseLevel.
struct Done {
    bool operator==(const Done&) const = default;
};

struct SessionOpened {
    SessionId session{};
    bool operator==(const SessionOpened&) const = default;
};
struct SessionEnded {
    bool operator==(const SessionEnded&) const = default;
};
struct SessionNotFound {
    SessionId session{};
    bool operator==(const SessionNotFound&) const = default;
};

struct LockGranted {
    Token token{};
    TimeMs since{};
    bool fresh{};         // False: the session held it already.
    SessionId session{};  // That the acquire opened; 0: it named one.
    // From level 9 on: the label and the number of the attempt, if the hold is a run.
    std::string label{};
    std::uint64_t attempt{};
    bool operator==(const LockGranted&) const = default;
};
// Not final: the session stands in the queue until a LockEvent grants it, LeaveQueue, or its end.
struct LockQueued {
    Revision attempt{};
    std::uint64_t position{};  // 1 is next. Of several locks: where it is furthest behind.
    SessionId session{};       // That the acquire opened; 0: it named one.
    bool operator==(const LockQueued&) const = default;
};
// Not got, and not (or no longer) in the queue.
struct LockHeld {
    SessionId holder{};        // Who has held it longest. 0: free, but delayed or waited for.
    Token token{};             // 0 with holder 0: it is waited for.
    std::uint64_t position{};  // Of the place given up or that would have been taken.
    std::uint64_t others{};    // Who hold it besides.
    std::string lock{};        // The first of several that could not be had.
    bool operator==(const LockHeld&) const = default;
};
struct LockReleased {
    Token token{};
    bool operator==(const LockReleased&) const = default;
};
struct LeftQueue {
    bool operator==(const LeftQueue&) const = default;
};
struct NotHolder {
    SessionId holder{};  // 0: nobody.
    // Holders that have the token which alone was named: it does not say whose lock to release.
    std::uint64_t sharing{};
    bool operator==(const NotHolder&) const = default;
};

struct KeyPut {
    std::uint64_t version{};
    bool created{};
    bool operator==(const KeyPut&) const = default;
};
struct KeyDeleted {
    bool operator==(const KeyDeleted&) const = default;
};
struct KeyNotFound {
    bool operator==(const KeyNotFound&) const = default;
};
struct PreconditionFailed {
    Revision present{};  // The key's modify revision; 0: there is no such key.
    bool operator==(const PreconditionFailed&) const = default;
};

// The member set that governs from `first_slot` on. Nothing had to change: the present one.
struct MembersChanged {
    std::uint64_t epoch{};
    Revision first_slot{};
    std::vector<MemberNumber> added{};  // One for each AddMember, in order.
    bool operator==(const MembersChanged&) const = default;
};
// The set was changed since the epoch that the command names. Changes nothing.
struct EpochMismatch {
    std::uint64_t present{};
    bool operator==(const EpochMismatch&) const = default;
};
// Such a set there cannot be. Changes nothing.
struct MembersRefused {
    enum class Reason : std::uint8_t {
        no_such_member,
        name_taken,
        address_taken,
        registered_otherwise,  // The same directory, under another name or address.
        no_voter_left,
        too_many_voters,
        too_many_members,
        too_many_pending,
        ids_used_up,
        old_program  // The newcomer does not know the state's level.
    };
    Reason reason{};
    MemberNumber member{};  // Whom it is about; 0: nobody in particular.
    bool operator==(const MembersRefused&) const = default;
};

// How many keys a RollBack changed: nothing when all was as it had been.
struct RolledBack {
    std::uint64_t restored{};  // Another value or content type than they had, or none.
    std::uint64_t deleted{};   // Created since.
    bool operator==(const RolledBack&) const = default;
};
// Changes nothing.
struct RollBackRefused {
    enum class Reason : std::uint8_t {
        compacted,      // What `key` was then is not known any more.
        future,         // The revision is yet to come.
        too_many_keys,  // That would change, or that would have to be looked at.
        too_large,      // The values that would have to be put.
        changed,        // `key` is not what it was at RollBack::if_as_at.
        ephemeral,      // `key` belongs or belonged to a session, so it cannot be rolled back.
        unmatched       // `key` is an entry of RollBack::except that matches no key.
    };
    Reason reason{};
    std::string key{};
    Revision oldest{};  // Of compacted: the oldest revision at which `key` is known.
    bool operator==(const RollBackRefused&) const = default;
};

// An acquire that would close a cycle of waits: each session waits for a lock that the next one
// holds or will be granted before it, and the last waits for the first. Not queued.
struct Deadlock {
    struct Wait {
        SessionId session{};
        std::string lock{};
        bool operator==(const Wait&) const = default;
    };
    std::vector<Wait> cycle{};  // Begins with the acquire; the first deadlock_cycle_max of it.
    std::uint64_t length{};
    bool operator==(const Deadlock&) const = default;
};

// An acquire that does not go with what the session, or others, have of the lock already. Changes
// nothing.
struct LockRefused {
    enum class Reason : std::uint8_t {
        mode,     // The session holds it, or waits for it, in the other mode.
        limit,    // Others hold it or wait for it under another limit.
        waiting,  // The session waits for it, or for it with others, by another request.
        held,     // Of several locks the session holds some, or has them by different grants.
        run       // The session holds it or waits for it with other RunTerms; from level 9 on.
    };
    Reason reason{};
    std::string lock{};
    std::uint64_t limit{};  // The present one.
    bool operator==(const LockRefused&) const = default;
};

// A bound of Limits would be passed. Changes nothing.
struct LimitReached {
    enum class What : std::uint8_t {
        sessions,
        locks,
        locks_per_session,
        waiters,
        keys,
        key_bytes,
        idempotency_keys,
        keys_per_session,
        quotas,
        schemas,
        policies,
        identities,
        tokens,
        invitations,
        // Of the caller's Allowance.
        own_sessions,
        own_idempotency_keys,
        own_waits,
        // From level 8 on.
        own_locks,
        own_lock_bytes,
        own_lock_delays,
        own_clients,
        own_tokens,
        issuers,
        // From level 9 on.
        tags,
        tagged_bytes,
        staged_bytes,
        staged_time,
        jobs
    };
    What what{};
    bool operator==(const LimitReached&) const = default;
};

// A bound that an operator set would be passed. Changes nothing.
struct QuotaExceeded {
    enum class What : std::uint8_t { bytes, keys, sessions };
    What what{};
    std::string prefix{};  // Of the quota; empty: that of everything.
    std::uint64_t limit{};
    std::uint64_t used{};
    std::uint64_t more{};  // What was asked for on top.
    bool operator==(const QuotaExceeded&) const = default;
};
// A member's disk has no room for more than there is. Changes nothing.
struct StorageFull {
    bool operator==(const StorageFull&) const = default;
};
// Nothing of that kind was set for the prefix.
struct RuleNotFound {
    bool operator==(const RuleNotFound&) const = default;
};

// The value was judged by another schema than governs the key now. Changes nothing: it has to be
// judged again.
struct SchemaChanged {
    Revision present{};  // Of the one that governs; 0: none does.
    bool operator==(const SchemaChanged&) const = default;
};

// The Idempotency-Key was used for another request.
struct IdempotencyKeyReused {
    bool operator==(const IdempotencyKeyReused&) const = default;
};

// The state can no longer tell whether the write with this sequenced key was executed, so it does
// not execute this attempt.
struct IdempotencyKeyExpired {
    DurationMs retained{};  // The write was not executed within this time before the refusal.
    bool operator==(const IdempotencyKeyExpired&) const = default;
};

// The request id is of an older run of its member, or too far behind its newest: not executed.
// From level 9 on, this is also the outcome of a duplicate, which no client receives.
struct RequestTooOld {
    bool operator==(const RequestTooOld&) const = default;
};

// A transaction was executed, by one branch or the other. Values that were got are no part of the
// outcome, which is kept for a day: they go with the answer to the first execution (Applied::got),
// and a repeat is told at which revision each of them stood.
struct Transacted {
    // Of each operation of the branch, in order.
    struct Result {
        enum class Kind : std::uint8_t {
            put,      // `number` is the key's version now.
            deleted,  // How many keys.
            got       // The key's modify revision; 0: there is no such key.
        };
        Kind kind{};
        std::uint64_t number{};
        bool operator==(const Result&) const = default;
    };
    bool succeeded{};
    std::uint64_t failed{};  // The first compare that did not hold, counted from 0.
    std::vector<Result> results{};
    bool operator==(const Transacted&) const = default;
};
// The token that a write rests on is not live. Changes nothing.
struct StaleToken {
    Token live{};  // The one that is; 0: none.
    bool operator==(const StaleToken&) const = default;
};
struct PrefixDeleted {
    std::uint64_t count{};
    bool operator==(const PrefixDeleted&) const = default;
};
struct PartlyDeleted {
    std::uint64_t count{};  // This includes the earlier steps.
    bool operator==(const PartlyDeleted&) const = default;
};
// More than one command may do. Changes nothing.
struct TooMuch {
    enum class What : std::uint8_t {
        keys_deleted,
        bytes_got,
        bytes_compared,
        // From level 9 on.
        tree_size,   // Of an apply or a tag.
        tree_names,  // The prefix has more names than a rollback examines.
        undo_size    // No rollback could undo the apply.
    };
    What what{};
    bool operator==(const TooMuch&) const = default;
};

// The session has ended, and so much of what it held is not free yet.
struct SessionEnding {
    std::uint64_t left{};
    bool operator==(const SessionEnding&) const = default;
};

// The caller may not do that. Changes nothing, and tells nothing of keys and locks.
struct Denied {
    enum class Why : std::uint8_t {
        unproved,  // Its token or certificate does not count any more.
        no_right,  // The other fields say which.
        no_sessions,
        not_owner,  // Of the session.
        not_operator,
        not_at_socket,
        not_invited
    };
    Why why{};
    Realm realm{};
    Verbs verbs{};  // Any one of them would do.
    std::string name{};
    bool is_prefix{};
    bool operator==(const Denied&) const = default;
};

struct AccessChanged {
    bool created{};
    TokenId token{};  // That was added.
    std::uint64_t sessions_ended{};
    bool operator==(const AccessChanged&) const = default;
};
// Changes nothing.
struct AccessRefused {
    enum class Reason : std::uint8_t {
        off,
        no_such_policy,
        no_such_identity,
        no_such_token,
        policy_in_use,      // By the identity `name`.
        certificate_taken,  // Likewise.
        token_taken,
        built_in,  // The identity `name` cannot be changed so.
        last_operator,
        // From level 8 on.
        no_such_issuer,
        issuer_changed,       // The JWT must be verified again.
        operator_from_claim,  // The name of the operator `name` was taken from a claim.
        not_rotatable,        // The caller presented no token, an invitation or a sign-in token.
        // From level 9 on. All but the first name an identity.
        policy_granted,     // By the issuer `name`.
        is_person,          // Only sign-ins by the issuer's grants change it or give it tokens.
        name_taken,         // It belongs to another subject.
        too_many_policies,  // The JWT matches grants of more policies than an identity can have.
        outdated_jwt        // A newer JWT has given it other policies.
    };
    Reason reason{};
    std::string name{};
    bool operator==(const AccessRefused&) const = default;
};

struct PastErased {
    std::uint64_t values{};
    bool operator==(const PastErased&) const = default;
};

// What each operation of a ConsulTransact came to. If one failed, nothing was changed. The keys
// that they tell of go with the first execution (Applied::got).
struct ConsulTransacted {
    enum class Verdict : std::uint8_t {
        done,  // `number`: of the keys that it tells of. Of a prune, 1 if some are left.
        no_key,
        delayed,
        stale,  // `number`: the key's revision.
        absent,
        present,
        no_session,
        not_holder,  // `number`: who holds the key; 0: nobody.
        unknown_verb
    };
    struct Judged {
        Verdict verdict{};
        std::uint64_t number{};
        bool operator==(const Judged&) const = default;
    };
    std::vector<Judged> operations{};

    bool succeeded() const {
        return std::ranges::all_of(operations,
                                   [](const Judged& one) { return one.verdict == Verdict::done; });
    }
    bool operator==(const ConsulTransacted&) const = default;
};

// How many keys an ApplyTree affected.
struct TreeApplied {
    std::uint64_t created{};
    std::uint64_t changed{};
    std::uint64_t deleted{};
    std::uint64_t unchanged{};
    bool has_changes() const { return created + changed + deleted > 0; }
    bool operator==(const TreeApplied&) const = default;
};

// These are the fields of the new Tag that its command does not state.
struct TagSet {
    Revision revision{};
    std::uint64_t keys{};
    std::uint64_t bytes{};
    TimeMs set_at{};
    bool operator==(const TagSet&) const = default;
};
// Changes nothing.
struct TagRefused {
    enum class Reason : std::uint8_t {
        exists,
        keeps_value  // The tag keeps a value that an ErasePast would have to erase.
    };
    Reason reason{};
    std::string name{};
    std::string prefix{};
    bool operator==(const TagRefused&) const = default;
};

// No run was started, and the session does not wait for the lock any longer.
struct RunRefused {
    enum class Reason : std::uint8_t {
        already_run,   // A run of the label has succeeded, or all its attempts have been started.
        label_too_old  // The label may be one whose records have been discarded.
    };
    Reason reason{};
    // These four describe the label's latest run. Of label_too_old, only the label is set.
    RunState state{};
    Token token{};
    std::uint64_t exit_code{};
    std::string label{};
    bool operator==(const RunRefused&) const = default;
};

using Outcome =
    std::variant<Done, SessionOpened, SessionEnded, SessionNotFound, LockGranted, LockQueued,
                 LockHeld, LockReleased, LeftQueue, NotHolder, KeyPut, KeyDeleted, KeyNotFound,
                 PreconditionFailed, LimitReached, IdempotencyKeyReused, RequestTooOld,
                 MembersChanged, EpochMismatch, MembersRefused, Deadlock, LockRefused, Transacted,
                 StaleToken, PrefixDeleted, TooMuch, RolledBack, RollBackRefused, QuotaExceeded,
                 StorageFull, RuleNotFound, SchemaChanged, SessionEnding, Denied, AccessChanged,
                 AccessRefused, PastErased, ConsulTransacted, IdempotencyKeyExpired, PartlyDeleted,
                 TreeApplied, TagSet, TagRefused, RunRefused>;

// Every outcome has its place in one of these five lists; is_passing() does not compile otherwise.
template <class T>
concept Success =
    OneOf<T, Done, SessionOpened, SessionEnded, SessionEnding, LockGranted, LockQueued,
          LockReleased, LeftQueue, KeyPut, KeyDeleted, PrefixDeleted, Transacted, RolledBack,
          MembersChanged, AccessChanged, PastErased, ConsulTransacted, TreeApplied, TagSet>;
// A repeat under the same Idempotency-Key gets the same refusal.
template <class T>
concept KeptRefusal =
    OneOf<T, SessionNotFound, LockHeld, NotHolder, KeyNotFound, PreconditionFailed,
          IdempotencyKeyReused, RequestTooOld, EpochMismatch, MembersRefused, Deadlock, LockRefused,
          StaleToken, RuleNotFound, AccessRefused, IdempotencyKeyExpired, TagRefused, RunRefused>;
// There was no room, or it was too much at once: the same command may go well another time.
template <class T>
concept LackOfRoom = OneOf<T, LimitReached, TooMuch, RollBackRefused, QuotaExceeded, StorageFull>;
// The command rested on another schema or right than is in force. With those it may go well.
template <class T>
concept Outdated = OneOf<T, SchemaChanged, Denied>;
// A retry continues the work. All steps have the same Idempotency-Key, so none runs after the last.
template <class T>
concept Unfinished = OneOf<T, PartlyDeleted>;

bool lacks_room(const Outcome& outcome);

// Not kept for an Idempotency-Key: the same command has another outcome when its time has come.
bool is_passing(const Outcome& outcome);

}  // namespace gavel::statemachine
