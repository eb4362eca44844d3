#include "persistence/log/log_store.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include "base/invariant.h"
#include "paxos/recovery.h"
#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/lmdb/integrity.h"
#include "persistence/lmdb/owner.h"
#include "persistence/log/journal.h"
#include "persistence/log/log_tables.h"
#include "persistence/log/unsettled.h"

namespace gavel::persistence {
namespace {

namespace fs = std::filesystem;
using lmdb::Transaction;
using paxos::Slot;

constexpr const char* log_environment = "log";
constexpr MDB_dbi log_tables_max = 8;
constexpr std::uint64_t first_batch = 1;
// Records in one half of the journal: they are kept in memory until they settle, and one
// transaction moves them.
constexpr std::size_t unsettled_max = 4'000;

// Its first batch is empty, and counts as settled: from here on a blank journal is not this one.
void make_journal(const fs::path& place, const Identity& identity) {
    Journal::make(place);
    auto journal = Journal::open(place, owner_of(identity), identity.incarnation);
    invariant(journal.has_value(), "a journal that was just made can be opened");
    journal->append(first_batch, "");
}

std::string explain_diverged(Slot slot) {
    return "this member's state at slot " + std::to_string(slot.number) +
           " differed from that of the other members, so it must not serve again; keep the "
           "directory for analysis, then remove this member and rejoin it with an empty data "
           "directory";
}

std::string explain_retired(const Identity& identity, Slot slot) {
    return "member " + std::to_string(identity.member) + ", '" + identity.name +
           "', was removed from its cluster at slot " + std::to_string(slot.number) +
           " and cannot restart; rejoin it with an empty data directory";
}

std::string explain_set_back(const Identity& identity) {
    return "the data directory of member " + std::to_string(identity.member) + ", '" +
           identity.name +
           "', is an outdated copy, so the member has lost votes that it cast; remove the member "
           "(gavel member rm " +
           std::to_string(identity.member) + ") and rejoin it with an empty data directory";
}

// What is wrong with opening `there` as `wanted`; nothing, when they are the same member.
std::optional<StorageError> mismatch(const Identity& there, const Identity& wanted) {
    const auto belongs = [](const std::string& there_text, const std::string& wanted_text) {
        return StorageError{"belongs to " + there_text + ", not to " + wanted_text};
    };
    if (there.name != wanted.name || there.member != wanted.member) {
        const auto shown = [](const Identity& identity) {
            return "member '" + identity.name + "' (ID " + std::to_string(identity.member) + ")";
        };
        return belongs(shown(there), shown(wanted));
    }
    if (there.cluster_id != wanted.cluster_id) {
        return belongs("cluster " + there.cluster_id, "cluster " + wanted.cluster_id);
    }
    if (there.alpha != wanted.alpha) {
        return belongs("a cluster with alpha " + std::to_string(there.alpha),
                       "one with alpha " + std::to_string(wanted.alpha));
    }
    return std::nullopt;
}

// What a start found, all of it verified; nothing has changed yet, and the transaction may be given
// up.
struct Found {
    Identity identity{};
    LogTables::Handles tables{};
    Marks marks{};
    Unsettled unsettled;
};

std::optional<StorageError> unfit(const Identity& identity, const LogStore::Options& options,
                                  const std::optional<Identity>& fresh) {
    if (options.refuse) {
        const auto reason = options.refuse(identity);
        return reason ? std::optional<StorageError>{{*reason}} : std::nullopt;
    }
    return fresh ? mismatch(identity, *fresh) : std::nullopt;
}

Result<Found, StorageError> look(const fs::path& folder, const lmdb::Environment& environment,
                                 Transaction& transaction, const LogStore::Options& options,
                                 const std::optional<Identity>& fresh) {
    auto identity = read_owner(transaction);
    if (!identity) return in(folder, identity.error());
    const auto tables = LogTables::Handles::open(transaction, 0);
    if (auto error = unfit(*identity, options, fresh)) return in(folder, *error);

    const MarkTable table = tables.marks(*identity);
    const auto marks = table.read(transaction);
    if (!marks) return in(folder, marks.error());
    const auto for_good = [&](std::string why) {
        return in(folder, {.what = std::move(why), .is_final = true});
    };
    if (marks->diverged) return for_good(explain_diverged(*marks->diverged));
    if (marks->retired) return for_good(explain_retired(*identity, *marks->retired));
    if (marks->set_back) return for_good(explain_set_back(*identity));
    const auto known = table.acquaintances(transaction);
    if (!known) return in(folder, known.error());
    if (auto error = tables.doubt_of_keys(environment, transaction, *identity, marks->cut)) {
        return in(folder, *error);
    }

    auto unsettled = Unsettled::open(folder / log_environment, *identity, *marks);
    if (!unsettled) return unsettled.error();
    return Found{std::move(*identity), tables, *marks, std::move(*unsettled)};
}

// Another run begins. A promise with one bad copy has two good ones again from here on.
void count_boot(Transaction& transaction, Found& found) {
    const MarkTable table = found.tables.marks(found.identity);
    begin_run(found.marks, found.unsettled.batches + found.marks.direct);
    table.put_boot(transaction, found.marks.boot);
    table.put_runs(transaction, found.marks.runs);
    table.put_promised(transaction, found.marks.promised);
}

// While it runs, a failure of the disk is the end.
template <class Work>
auto or_end_process(Work work) {
    try {
        return work();
    } catch (const DiskError& error) {
        end_process(log_environment, error);
    }
}

}  // namespace

struct LogStore::Impl {
    Impl(const Options& options, FolderLock held, lmdb::Environment environment, Found found)
        : folder(plain(options.folder)),
          map_bytes(options.map_bytes),
          room_bytes(map_bytes),
          lock(std::move(held)),
          journal(std::move(found.unsettled.journal)),
          identity(std::move(found.identity)),
          tables(std::move(environment), found.tables, identity, found.marks),
          promised(found.marks.promised),
          direct(found.marks.direct),
          level(found.marks.level),
          batches(found.unsettled.batches),
          writes(found.unsettled.batches + found.marks.direct),
          chosen_prefix(found.marks.chosen_prefix.number),
          cut(found.marks.cut.number) {
        // The half in use is a blank one: there is no need to turn to the other.
        if (batches != found.marks.settled) tables.write(found.unsettled.records, {}, batches);
        note_room();
        raise_chosen_prefix(tables.marks().chosen_prefix);
    }

    bool is_ordinary(std::span<const paxos::Record> records) const;
    void append(std::span<const paxos::Record> records, std::string_view payload);
    paxos::Ballot settle(std::span<const paxos::Record> more);
    void cut_up_to(Slot through, std::uint64_t bytes = 0, const std::stop_token& stop = {});
    // It never goes back: recover() may know of a hole beyond what the tables have cut.
    void note_cut(Slot reached) { cut = std::max(cut.load(), reached.number); }
    void note_room() { bytes_used = tables.bytes_used(); }
    void raise_chosen_prefix(Slot slot);

    const fs::path folder;
    const std::uint64_t map_bytes;
    std::atomic<std::uint64_t> room_bytes;
    DiskFullRetry room_wait;
    FolderLock lock;
    Journal journal;
    Identity identity;

    // A plain mutex would go to a long cut again and again, while a commit waits.
    std::unique_lock<std::mutex> settling_in_turn() {
        const std::lock_guard next(turnstile);
        return std::unique_lock(settling);
    }

    // For a mark that must not wait for `settling`, whose holder may wait for room. LMDB's own lock
    // would go to the cut as a plain mutex does.
    template <class Change>
    bool try_to_change(Change change) {
        const std::lock_guard next(changing);
        return DiskFullRetry::try_once(change);
    }

    std::mutex changing;  // A cut passes it between its steps.
    std::mutex turnstile;
    std::mutex settling;  // Held by who writes records to the tables, or cuts them.
    LogTables tables;

    paxos::Ballot promised;  // As the tables have it. Of the thread that commits.
    std::uint64_t direct;    // Likewise.
    std::atomic<statemachine::FormatLevel> level;  // Of the durable mark.
    std::mutex adding;  // Guards the next three, and the journal. Taken after `settling`.
    std::vector<paxos::Record> unsettled;
    std::uint64_t batches = 0;  // The number of the last one.
    std::atomic<bool> half_full{};
    // For readers on other threads. Counted once they are durable, so that nobody is told of more.
    std::atomic<std::uint64_t> writes;
    // For them, too. Of the prefix recover() may know more than the record says.
    std::atomic<std::uint64_t> chosen_prefix;
    std::atomic<std::uint64_t> cut;
    std::atomic<std::uint64_t> bytes_used{};
    std::atomic<std::uint64_t> executed{};  // By the durable state, as settle() was last told.
    std::atomic<std::uint64_t> settled_through{};  // The same, once that settle() has ended.
};

// Opening.

Result<LogStore, StorageError> LogStore::open(Options options, std::optional<Identity> fresh) {
    const fs::path folder = plain(options.folder);
    const bool made = has_environment(folder, log_environment);
    if (!made && !fresh) return in(folder, {"no Gavel data found", true});
    if (!made) {
        if (auto error = unfit_for_new_member(folder, options.beside_state)) return *error;
        if (auto error = make_folder(folder)) return *error;
    }
    auto lock = FolderLock::take(folder);
    if (!lock) return lock.error();

    const fs::path place = folder / log_environment;
    if (auto error = make_folder(place)) return *error;
    try {
        lmdb::Environment environment(place.string(), options.map_bytes + options.beyond_bytes,
                                      log_tables_max);
        if (auto error = made ? validate_file_pages(place / "data.mdb") : std::nullopt) {
            return in(place, *error);
        }
        Transaction transaction(environment, Transaction::Kind::write);
        if (is_blank(transaction)) {
            if (!fresh) return in(folder, {"no Gavel data found", true});
            // A first start makes the state last: beside one, a blank log is one that was lost.
            if (auto error = unfit_for_new_member(folder, options.beside_state)) return *error;
            make_journal(place, *fresh);
            // Tables that outlast a power failure without their journal would be refused.
            if (auto error = sync_folder(place)) return *error;
            LogTables::make(transaction, *fresh, first_batch);
            const MarkTable marks = LogTables::Handles::open(transaction, 0).marks(*fresh);
            for (const auto& [member, incarnation] : options.incarnations) {
                marks.put_acquaintance(transaction, member, {.incarnation = incarnation});
            }
        }
        auto found = look(folder, environment, transaction, options, fresh);
        if (!found) return found.error();
        count_boot(transaction, *found);
        transaction.commit();
        if (auto error = sync_folder(place)) return *error;
        return LogStore(std::make_unique<Impl>(options, std::move(*lock), std::move(environment),
                                               std::move(*found)));
    } catch (const DiskError& error) {
        if (error.code == MDB_NOTFOUND || error.code == MDB_INVALID ||
            error.code == MDB_INCOMPATIBLE) {
            return in(folder, {"not a Gavel data directory: its log was not written by gaveld"});
        }
        return in(folder, {explain(log_environment, error)});
    }
}

LogStore::LogStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
LogStore::~LogStore() = default;
LogStore::LogStore(LogStore&&) noexcept = default;
LogStore& LogStore::operator=(LogStore&&) noexcept = default;

const Identity& LogStore::identity() const { return impl_->identity; }
std::uint64_t LogStore::boot() const { return impl_->tables.marks().boot; }

std::uint64_t LogStore::next_boot() {
    return or_end_process([&] {
        const std::lock_guard one_at_a_time(impl_->settling);
        impl_->room_wait.run([&] { impl_->tables.next_boot(impl_->writes); });
        return boot();
    });
}

std::vector<proto::Run> LogStore::runs() const { return impl_->tables.marks().runs; }
std::uint64_t LogStore::writes() const { return impl_->writes; }

// Writing.

void LogStore::commit(std::span<const paxos::Record> records) {
    if (records.empty()) return;
    or_end_process([&] {
        if (impl_->is_ordinary(records) && Journal::can_hold(packed_bytes(records))) {
            impl_->append(records, packed(records));
        } else {
            impl_->promised = impl_->settle(records);
            ++impl_->direct;
            if (impl_->level >= level_of_receipts) impl_->append({}, receipt_for(impl_->direct));
        }
    });
}

void LogStore::settle(Slot executed) {
    impl_->executed = executed.number;
    or_end_process([&] { impl_->settle({}); });
    // Of what the state executed every record was durable before the state was, so all of them
    // stand in the tables now; the one that says how far they are chosen may come much later.
    impl_->raise_chosen_prefix(executed);
    impl_->settled_through = executed.number;
}

bool LogStore::wants_to_settle() const { return impl_->half_full; }

// Promises and attempts are rare and the most precious: they go to the tables, where they stand
// twice, at once.
bool LogStore::Impl::is_ordinary(std::span<const paxos::Record> records) const {
    return std::all_of(records.begin(), records.end(), [&](const paxos::Record& record) {
        if (const auto* accept = std::get_if<paxos::AcceptRecord>(&record)) {
            return accept->proposal.ballot <= promised;
        }
        return !std::holds_alternative<paxos::PromiseRecord>(record) &&
               !std::holds_alternative<paxos::AttemptRecord>(record);
    });
}

void LogStore::Impl::append(std::span<const paxos::Record> records, std::string_view payload) {
    for (;;) {
        {
            const std::lock_guard guard(adding);
            const bool crowded = unsettled.size() + records.size() > unsettled_max;
            if (journal.has_room(payload.size()) && (!crowded || unsettled.empty())) {
                room_wait.run([&] { journal.append(batches + 1, payload); });
                ++batches;
                unsettled.insert(unsettled.end(), records.begin(), records.end());
                half_full = unsettled.size() > unsettled_max / 2 ||
                            journal.used() > Journal::half_bytes / 2;
                ++writes;
                return;
            }
        }
        settle({});  // Waits for one that is under way, too.
    }
}

// What stood in the journal, then `more`, in one durable transaction. What is committed meanwhile
// goes to the journal's other half. Gives the promise as the tables have it now.
paxos::Ballot LogStore::Impl::settle(std::span<const paxos::Record> more) {
    const auto one_at_a_time = settling_in_turn();
    std::vector<paxos::Record> moving;
    const std::uint64_t settled = tables.marks().settled;
    std::uint64_t through = 0;
    {
        const std::lock_guard guard(adding);
        moving.swap(unsettled);
        through = batches;
        half_full = false;
        // The half turned to holds nothing that is not in the tables: it was left by an earlier
        // settle(), which has ended. With nothing to move the journal stays where it is, so that
        // the last batch that settled is there until one after the next settle() takes its place.
        if (through != settled) journal.turn();
    }
    if (through != settled || !more.empty() || tables.has_notes()) {
        bool lacks_room = false;
        room_wait.run([&] {
            // Nobody else can cut meanwhile, and what is kept for others may be all the room there
            // is.
            if (std::exchange(lacks_room, true)) {
                note_cut(tables.cut_some({std::max<std::uint64_t>(cut, executed)}));
            }
            tables.write(moving, more, through);
        });
        note_room();
    }
    if (!more.empty()) ++writes;
    raise_chosen_prefix(tables.marks().chosen_prefix);
    return tables.marks().promised;
}

void LogStore::Impl::raise_chosen_prefix(Slot slot) {
    std::uint64_t known = chosen_prefix;
    while (known < slot.number && !chosen_prefix.compare_exchange_weak(known, slot.number)) {
    }
}

// In bounded transactions, for a commit may wait for one.
void LogStore::Impl::cut_up_to(Slot through, std::uint64_t bytes, const std::stop_token& stop) {
    constexpr std::uint64_t step_bytes = 4U << 20U;
    while (cut < through.number && tables.bytes_used() > bytes) {
        if (half_full) settle({});  // Or the journal fills meanwhile.
        { const std::lock_guard after_marks(changing); }
        const auto one_at_a_time = settling_in_turn();
        if (cut >= through.number) return;  // A commit that lacked room was quicker.
        room_wait.run([&] { note_cut(tables.cut_some(through, bytes, step_bytes)); });
        note_room();
        if (stop.stop_requested()) return;
    }
}

void LogStore::cut(Slot through, const std::stop_token& stop) {
    or_end_process([&] { impl_->cut_up_to(through, 0, stop); });
}

void LogStore::set_room(std::uint64_t bytes) { impl_->room_bytes = std::min(bytes, map_bytes()); }

bool LogStore::is_crowded() const { return impl_->bytes_used > impl_->room_bytes / 2; }

bool LogStore::is_nearly_full(std::size_t more) const {
    return impl_->bytes_used + more > impl_->room_bytes / 4 * 3;
}

// An eighth of the room at a time: not a few entries after each batch.
void LogStore::make_room(Slot through, const std::stop_token& stop) {
    or_end_process([&] { impl_->cut_up_to(through, impl_->room_bytes / 8 * 3, stop); });
}

bool LogStore::try_to_remember(std::uint16_t member, const proto::Acquaintance& acquaintance) {
    return or_end_process([&] {
        return impl_->try_to_change([&] { impl_->tables.remember(member, acquaintance); });
    });
}

void LogStore::note(std::uint16_t member, const proto::Acquaintance& acquaintance) {
    impl_->tables.note(member, acquaintance);
}

bool LogStore::try_to_keep_notes() {
    if (!impl_->tables.has_notes()) return true;
    return or_end_process(
        [&] { return impl_->try_to_change([&] { impl_->tables.keep_notes(); }); });
}

const std::string& LogStore::addresses() const { return impl_->tables.marks().addresses; }

bool LogStore::try_to_keep_addresses(std::string_view text) {
    const auto put = [&](Transaction& transaction, const MarkTable& marks) {
        marks.put_addresses(transaction, text);
    };
    return or_end_process([&] { return impl_->try_to_change([&] { impl_->tables.change(put); }); });
}

statemachine::FormatLevel LogStore::marked() const { return impl_->level; }

bool LogStore::try_to_mark(statemachine::FormatLevel level) {
    const auto put = [&](Transaction& transaction, const MarkTable& marks) {
        marks.put_level(transaction, level);
    };
    const auto mark = [&] {
        impl_->tables.change(put);
        impl_->level = std::max(impl_->level.load(), level);
    };
    return or_end_process([&] { return impl_->try_to_change(mark); });
}

void LogStore::condemn(Slot slot) {
    const std::lock_guard next(impl_->changing);
    or_end_process([&] {
        impl_->tables.change([&](Transaction& transaction, const MarkTable& marks) {
            marks.put_diverged(transaction, slot);
        });
    });
}

bool LogStore::try_to_retire(Slot slot) {
    const auto put = [&](Transaction& transaction, const MarkTable& marks) {
        marks.put_retired(transaction, slot);
    };
    return or_end_process([&] { return impl_->try_to_change([&] { impl_->tables.change(put); }); });
}

void LogStore::quarantine() {
    const std::lock_guard next(impl_->changing);
    or_end_process([&] {
        impl_->tables.change([&](Transaction& transaction, const MarkTable& marks) {
            marks.put_set_back(transaction, boot());
        });
    });
}

// Reading.

Result<paxos::Durable, StorageError> LogStore::recover(Slot applied, Slot replaced,
                                                       const std::stop_token& stop) {
    try {
        impl_->settle({});
        impl_->cut_up_to(replaced, 0, stop);
        if (stop.stop_requested()) return StorageError{"interrupted by a shutdown request"};
        auto log = impl_->tables.read_above(applied);
        if (!log) return log.error();
        if (applied < log->cut) {
            return StorageError{"the state is at slot " + std::to_string(applied.number) +
                                ", but the log is truncated up to slot " +
                                std::to_string(log->cut.number) +
                                ", so the state is missing or outdated; remove this member and "
                                "rejoin it with an empty data directory"};
        }
        paxos::Durable recovered = paxos::recover(std::move(*log), applied);
        impl_->chosen_prefix = recovered.chosen_prefix.number;
        impl_->cut = recovered.cut.number;
        return recovered;
    } catch (const DiskError& error) {
        return StorageError{explain(log_environment, error)};
    }
}

std::vector<paxos::Value> LogStore::read_chosen(Slot from, std::size_t max_bytes) const {
    // Asked before the transaction begins: what that shows is at least as new.
    const Slot prefix{impl_->chosen_prefix};
    return or_end_process([&] { return impl_->tables.read_chosen(from, max_bytes, prefix); });
}

std::vector<paxos::Value> LogStore::read_to_replay(Slot from, std::size_t max_bytes) const {
    const Slot prefix{impl_->chosen_prefix};
    if (from > prefix) return {};
    try {
        auto values = impl_->tables.read_chosen(from, max_bytes, prefix);
        values.resize(std::min<std::uint64_t>(values.size(), prefix.next() - from));
        return values;
    } catch (const DiskError&) {
        return {};
    }
}

void LogStore::release_pages() const { impl_->tables.release_pages(); }

bool LogStore::is_damaged(Slot slot) const {
    if (slot.number <= impl_->settled_through && read_chosen(slot, 0).empty()) return true;
    return or_end_process([&] { return impl_->tables.is_damaged(slot); });
}

Slot LogStore::last() const { return impl_->tables.last(); }
Slot LogStore::oldest() const { return Slot{impl_->cut}.next(); }

std::map<std::uint16_t, proto::Acquaintance> LogStore::acquaintances() const {
    return or_end_process([&] { return impl_->tables.acquaintances(); });
}

std::uint64_t LogStore::bytes_used() const {
    return or_end_process([&] { return impl_->tables.bytes_used(); });
}

std::uint64_t LogStore::map_bytes() const { return impl_->map_bytes; }
const fs::path& LogStore::folder() const { return impl_->folder; }
DiskFullRetry& LogStore::room_wait() const { return impl_->room_wait; }

}  // namespace gavel::persistence
