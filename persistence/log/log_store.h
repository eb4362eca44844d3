#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "paxos/records.h"
#include "persistence/identity.h"
#include "persistence/disk_full_retry.h"
#include "persistence/storage_error.h"
#include "proto/acquaintance.h"
#include "proto/run.h"
#include "statemachine/levels.h"

namespace gavel::persistence {

// The log: the protocol's memory, on the hot path. Tables of LMDB, and before them a journal. One
// thread commits, another may settle and cut meanwhile; reads from any thread. A failed commit ends
// the process, unless it may wait for room. docs/storage.md has the format.
class LogStore {
public:
    struct Options {
        std::filesystem::path folder{};  // The data directory; the log stands in log/ below it.
        std::uint64_t map_bytes = 16ULL << 30;
        // Asked about a directory that is there already, before anything in it changes: a text
        // refuses it. Empty: it must be what `fresh` says, if that is given.
        std::function<std::optional<std::string>(const Identity&)> refuse{};
        // A new log may be made where there is a state already: the same owner's, and its first.
        bool beside_state = false;
        std::uint64_t beyond_bytes = 0;  // For what the caller cannot keep within the map.
        // By member, the incarnations that a new log knows from its beginning.
        std::map<std::uint16_t, std::uint64_t> incarnations{};
    };
    ~LogStore();
    LogStore(LogStore&&) noexcept;
    LogStore& operator=(LogStore&&) noexcept;

    // Opens what is there; with `fresh` set, creates the directory's log for that identity when
    // there is none, and refuses one of another cluster, name, member or alpha. Holds an exclusive
    // lock on the folder until destroyed.
    static Result<LogStore, StorageError> open(Options options, std::optional<Identity> fresh);

    const Identity& identity() const;
    // Counts up, durably, at each open: 1 at the first.
    std::uint64_t boot() const;
    // Counts up once more, durably: for a member that begins anew without a start. Gives the new
    // one.
    std::uint64_t next_boot();
    // The latest, at most runs_max: the present one, which boot() numbers, is the last.
    std::vector<proto::Run> runs() const;
    // Batches that are durable, over all runs: never less than any that somebody was told of.
    std::uint64_t writes() const;
    // The protocol's memory, put together with the state's durable slot as recover() in recovery.h
    // says; of the entries only those above `applied` are read. Verifies every record it reads.
    // Settles first. Where the state came from another member at slot `replaced`, everything up to
    // there is cut before it is read: it may be other values than those that were chosen. Asked to
    // `stop`, it fails, and the next call goes on.
    Result<paxos::Durable, StorageError> recover(paxos::Slot applied, paxos::Slot replaced = {},
                                                 const std::stop_token& stop = {});

    // Durable together. Returns when the records are on the disk, or not at all. Most batches
    // become durable in the journal, and reach the tables by a later settle().
    void commit(std::span<const paxos::Record> records);
    // Moves what stands in the journal to the tables; while it does, commit() goes on. From any
    // thread. Worth doing when wants_to_settle(); commit() does it itself once there is no room.
    // What a durable state had `executed` before the call is known to be chosen from then on.
    void settle(paxos::Slot executed = {});
    bool wants_to_settle() const;
    // Chosen values from `from` on: consecutive, at most `max_bytes` (one value at least). None of
    // what has not settled, or is not known to be chosen yet: settle() changes that.
    std::vector<paxos::Value> read_chosen(paxos::Slot from, std::size_t max_bytes) const;
    // The same before recover(), and only up to the recorded prefix. It gives nothing where the
    // tables fail, for recover() tells of that.
    std::vector<paxos::Value> read_to_replay(paxos::Slot from, std::size_t max_bytes) const;
    // What was read no longer counts as memory of the process.
    void release_pages() const;
    // The entry of that slot cannot be read, or cannot be found though it has settled. No settle()
    // changes that.
    bool is_damaged(paxos::Slot slot) const;
    // Removes the entries up to `through`, which the durable state must hold, some at a time.
    // Durable when it returns. Once it is asked to `stop`, it ends with the step under way.
    void cut(paxos::Slot through, const std::stop_token& stop = {});
    // The first slot that has not been cut.
    paxos::Slot oldest() const;
    // The highest slot that has settled, cut or not. Only while nothing is written.
    paxos::Slot last() const;
    // Its room is the map, or so many bytes if the volume has no more for it. From any thread.
    void set_room(std::uint64_t bytes);
    // Half of its room is in use: what is kept for others has to give way.
    bool is_crowded() const;
    // Three quarters are, or will be when `more` has come: no more ought to come before some goes.
    bool is_nearly_full(std::size_t more) const;
    // Cuts in the same way, until less than that is in use, with some room for what comes next.
    void make_room(paxos::Slot through, const std::stop_token& stop = {});

    // The other members, as this one came to know them. Durable when it returns. False: it found
    // no room, and nothing has changed.
    bool try_to_remember(std::uint16_t member, const proto::Acquaintance& acquaintance);
    // The same, durable with the next settle() or try_to_remember() of that member.
    void note(std::uint16_t member, const proto::Acquaintance& acquaintance);
    // Makes all notes durable, in one transaction; false as try_to_remember().
    bool try_to_keep_notes();
    std::map<std::uint16_t, proto::Acquaintance> acquaintances() const;
    // Where members are, as it stood there when the store was opened. Before any write.
    const std::string& addresses() const;
    // Durable when it returns; false as try_to_remember(). From any thread.
    bool try_to_keep_addresses(std::string_view text);

    // The format level that the log was marked with when the store was opened. Before any write.
    statemachine::FormatLevel marked() const;
    // Programs that do not know that level refuse the log from now on. Durable when it returns;
    // false as try_to_remember(). From any thread.
    bool try_to_mark(statemachine::FormatLevel level);

    // This member's state at `slot` is not that of the others: no later start opens this directory.
    // Durable when it returns.
    void condemn(paxos::Slot slot);

    // This member was removed from the cluster, by what stands in `slot`: no later start opens this
    // directory. Durable when it returns; false as try_to_remember().
    bool try_to_retire(paxos::Slot slot);

    // The others have seen more of this member than stands in this directory: no later start opens
    // it. Durable when it returns.
    void quarantine();

    std::uint64_t bytes_used() const;
    std::uint64_t map_bytes() const;  // Without those beyond.
    const std::filesystem::path& folder() const;
    DiskFullRetry& room_wait() const;

private:
    struct Impl;
    explicit LogStore(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::persistence
