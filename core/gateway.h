#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/history_id.h"
#include "core/membership/endpoint_list.h"
#include "core/request_types.h"
#include "core/status.h"
#include "statemachine/commands.h"
#include "statemachine/limits.h"
#include "statemachine/machine.h"

namespace gavel::core {

// Runs on the core thread against the state at the right slot: copies out what it needs (the views'
// Ptrs may be kept) and returns at once. Null: the read failed, `failure` says why.
using Query =
    std::function<void(const statemachine::Machine* state, std::optional<Failure> failure)>;

// The state as of one slot, to be copied piece by piece (GET /v1/backup). It is closed when it is
// let go of.
class Backup {
public:
    virtual ~Backup() = default;
    struct Piece {
        std::shared_ptr<const std::string> bytes{};  // Null: it cannot be read.
        bool last{};
    };
    virtual std::uint64_t applied() const = 0;
    // What comes next, read on a thread of its own; `done` is a callback of the Gateway's. One at a
    // time.
    virtual void read(std::function<void(Piece)> done) = 0;
};
using BackupResult = std::variant<std::shared_ptr<Backup>, Failure>;

// The door from HTTP to the member. Calls may come from any thread; every callback runs on the core
// thread and must only hand its result over to where it is wanted. Each is called exactly once.
class Gateway {
public:
    virtual ~Gateway() = default;

    // Answers when the command has executed here. An AcquireLock with a wait is answered when the
    // wait is over: LockGranted, or LockHeld when it timed out, or SessionNotFound.
    virtual void submit(Submission submission, std::function<void(SubmitResult)> done) = 0;
    // The same for several, which may then share one frame and one sync.
    struct Submit {
        Submission submission{};
        std::function<void(SubmitResult)> done{};
    };
    virtual void submit_all(std::vector<Submit> submits) {
        for (Submit& each : submits) submit(std::move(each.submission), std::move(each.done));
    }
    virtual void read(ReadOptions options, Query query) = 0;
    // The same for several, which then share one confirmation.
    struct Read {
        ReadOptions options{};
        Query query{};
    };
    virtual void read_all(std::vector<Read> reads) {
        for (Read& each : reads) read(each.options, std::move(each.query));
    }
    virtual void keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                            std::chrono::milliseconds timeout,
                            std::function<void(KeepAliveResult)> done) = 0;
    // Asks the leader about at most leases_max sessions. Those it does not know are missing, and
    // all are when no leader that a majority follows has answered within `patience`.
    virtual void leases(std::vector<statemachine::SessionId> sessions,
                        std::chrono::milliseconds patience, std::function<void(Leases)> done) = 0;
    static constexpr std::size_t leases_max = statemachine::leases_max;
    // Lets that voter lead. Answers once it leads, as far as this member can see, or once the time
    // is over: what was asked may come about later, or never.
    virtual void hand_over(HandOverWish wish, std::chrono::milliseconds timeout,
                           std::function<void(HandOverResult)> done) = 0;
    // Marks this member's directory with the newest level. The others follow, and then the state.
    virtual void begin_upgrade() = 0;
    virtual void status(std::function<void(Status)> done) = 0;
    // The state as it is on the disk, once that is at `least` or beyond.
    virtual void backup(Slot least, std::chrono::milliseconds timeout,
                        std::function<void(BackupResult)> done) = 0;

    // From now on every change, in order, each revision whole, exactly once, is handed to `sink`
    // on the core thread, for as long as the returned object lives. A query that runs at applied
    // slot A is followed by exactly the changes above A. Null: the state went on without changes
    // that anybody could be told of; what comes next does not follow what was seen. Empty: only
    // access() has changed.
    using Changes = std::shared_ptr<const std::vector<statemachine::Ptr<statemachine::Change>>>;
    virtual std::shared_ptr<void> subscribe(std::function<void(Changes)> sink) = 0;

    // Those of this member's state, by prefix; null: there are none. Cheap, from any thread.
    // Whoever is answered what a command became finds them as that command found them, or later.
    using Schemas = std::shared_ptr<const std::vector<statemachine::Ptr<statemachine::Schema>>>;
    virtual Schemas schemas() const = 0;

    // Likewise, and never null. It is at least as new as every change, answer and query that was
    // handed out.
    virtual statemachine::Ptr<statemachine::AccessState> access() const = 0;

    // For the common response headers; cheap, from any thread.
    virtual std::uint64_t applied() const = 0;
    virtual std::uint16_t leader() const = 0;
    // Known before the first change is told of or read.
    virtual HistoryId history_id() const = 0;
    // Identifies the cluster to its clients. A restore keeps it. It is 0 until it is known.
    virtual HistoryId fingerprint() const = 0;
    // The advertised client addresses of the members; null until one is known. From any thread.
    virtual statemachine::Ptr<Endpoints> endpoints() const = 0;
    // See Core::is_cut_off(); from any thread.
    virtual bool is_cut_off() const = 0;
    // Of this member's state; from any thread.
    virtual statemachine::FormatLevel level() const = 0;
    // What the voters' clocks agree on; from any thread. The state's own time stands still between
    // commands.
    virtual statemachine::TimeMs time() const = 0;
    // Returns the age clock by which the TTLs of keys end, extrapolated since the last command.
    virtual statemachine::TimeMs ttl_clock() const = 0;
};

}  // namespace gavel::core
