#include "persistence/survivor.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/hash.h"
#include "paxos/recovery.h"
#include "persistence/failure.h"
#include "persistence/folder.h"
#include "persistence/lmdb/integrity.h"
#include "persistence/lmdb/owner.h"
#include "persistence/log/log_tables.h"
#include "persistence/log/unsettled.h"
#include "persistence/state/state_store.h"

namespace gavel::persistence {
namespace {

namespace fs = std::filesystem;
using lmdb::Transaction;
using paxos::Slot;

constexpr const char* log_name = "log";
constexpr MDB_dbi tables_max = 8;

// All that a log holds, but for the entries.
struct LogRemains {
    Identity identity{};
    Marks marks{};
    std::map<std::uint16_t, proto::Acquaintance> others{};
    std::vector<paxos::Record> unsettled{};
    LogTables tables;
    std::uint64_t writes{};
};

StorageError refusal(const fs::path& folder, const DiskError& error) {
    if (error.code == MDB_NOTFOUND || error.code == MDB_INVALID || error.code == MDB_INCOMPATIBLE) {
        return in(folder, {"not a Gavel data directory: its log was not written by gaveld"});
    }
    return in(folder, {explain(log_name, error)});
}

Result<LogRemains, StorageError> open_log(const fs::path& folder) {
    if (lacks_environment(folder, log_name)) return in(folder, {"no Gavel data found", true});
    const fs::path place = folder / log_name;
    try {
        auto environment = lmdb::Environment::read_only(place.string(), tables_max);
        if (auto error = validate_file_pages(place / "data.mdb")) return in(place, *error);
        Transaction transaction(environment, Transaction::Kind::read);
        if (is_blank(transaction)) return in(folder, {"no Gavel data found", true});
        auto identity = read_owner(transaction);
        if (!identity) return in(folder, identity.error());
        const auto tables = LogTables::Handles::open(transaction, 0);
        const MarkTable table = tables.marks(*identity);
        const auto marks = table.read(transaction);
        if (!marks) return in(folder, marks.error());
        auto others = table.acquaintances(transaction);
        if (!others) return in(folder, others.error());
        if (auto error = tables.doubt_of_keys(environment, transaction, *identity, marks->cut)) {
            return in(folder, *error);
        }
        auto unsettled = Unsettled::open(place, *identity, *marks, Journal::Access::read);
        if (!unsettled) return unsettled.error();
        transaction.commit();  // Keeps the tables open.
        LogTables entries(std::move(environment), tables, *identity, *marks);
        return LogRemains{std::move(*identity), *marks,
                          std::move(*others),   std::move(unsettled->records),
                          std::move(entries),   unsettled->batches + marks->direct};
    } catch (const DiskError& error) {
        return refusal(folder, error);
    }
}

Slot last_slot_of(const LogRemains& log) {
    paxos::Durable journal;
    for (const auto& record : log.unsettled) replay(record, journal);
    const Slot last = std::max(log.tables.last(), log.marks.cut);
    return journal.log.empty() ? last : std::max(last, journal.log.rbegin()->first);
}

// `above`: what stands beyond `applied`, with all of the journal, which outranks the tables.
std::map<Slot, std::uint64_t> chosen_in(const LogTables& tables, const paxos::Durable& above,
                                        Slot applied) {
    constexpr std::uint64_t slots_max = 100'000;
    constexpr std::size_t bytes_at_once = 1 << 20;
    std::map<Slot, std::uint64_t> hashes;
    const Slot first =
        std::max(above.cut, Slot{applied.number - std::min(applied.number, slots_max)}).next();
    for (Slot slot = first; slot <= applied;) {
        const auto values = tables.read_chosen(slot, bytes_at_once, applied);
        if (values.empty()) slot = slot.next();
        for (const auto& value : values) {
            hashes[slot] = hash64(value.command.view(), 0);
            slot = slot.next();
        }
    }
    for (const auto& [slot, entry] : above.log) {
        if (slot >= first && (entry.chosen || slot <= std::max(applied, above.chosen_prefix))) {
            hashes[slot] = hash64(entry.proposal.value.command.view(), 0);
        }
    }
    return hashes;
}

}  // namespace

struct Survivor::Impl {
    FolderLock lock;
    fs::path folder;
    Result<LogRemains, StorageError> log;
    Result<StateStore, StorageError> state;
    Identity identity{};
    bool has_gone_back{};
};

Result<Survivor, StorageError> Survivor::open(const fs::path& given) {
    const fs::path folder = plain(given);
    auto lock = FolderLock::share(folder);
    if (!lock) return lock.error();
    auto log = open_log(folder);
    auto state =
        StateStore::open_to_read(folder, log ? std::optional(log->identity) : std::nullopt);
    auto impl =
        std::make_unique<Impl>(Impl{std::move(*lock), folder, std::move(log), std::move(state)});
    if (!impl->state && impl->state.error().is_too_new) return impl->state.error();
    if (!impl->log && (!impl->state || impl->log.error().is_too_new)) return impl->log.error();
    impl->identity = impl->log ? impl->log->identity : impl->state->owner();
    if (impl->log && impl->state && impl->state->owner() != impl->identity) {
        impl->state = in(
            folder, {"the state and the log belong to different members: the state belongs to '" +
                     impl->state->owner().name +
                     "'; move it next to its own log, or into a separate directory"});
    }
    // As a start would, before a damaged file.
    if (impl->log && impl->state) {
        impl->has_gone_back = impl->state->go_back(impl->log->marks.cut.next().number,
                                                   last_slot_of(*impl->log).number);
    } else if (impl->state) {
        // No member starts from here, and an older state is better than none.
        impl->has_gone_back = impl->state->go_back(0, paxos::last_slot.number);
    }
    return Survivor(std::move(impl));
}

Survivor::Survivor(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Survivor::~Survivor() = default;
Survivor::Survivor(Survivor&&) noexcept = default;
Survivor& Survivor::operator=(Survivor&&) noexcept = default;

const Identity& Survivor::identity() const { return impl_->identity; }
bool Survivor::has_gone_back() const { return impl_->has_gone_back; }

Result<Survivor::State, StorageError> Survivor::load_state(
    const std::function<void(statemachine::Row)>& row) const {
    const auto& [lock, folder, log, store, identity, has_gone_back] = *impl_;
    State state;
    if (store) {
        bool has_data = false;
        auto globals = store->load([&](statemachine::Row each) {
            has_data = has_data || each.key.table != statemachine::Table::requests;
            row(std::move(each));
        });
        if (!globals) return in(folder, globals.error());
        if (has_gone_back && !log && !has_data)
            return in(folder, {"a state file is corrupt, and the older files contain no data"});
        state = {std::move(*globals), {store->replaced()}};
    } else if (!store.error().nothing_there) {
        return store.error();
    }
    const Slot applied{state.globals ? state.globals->slot.number : 0};
    if (log && applied < log->marks.cut) {
        return in(folder, {"the state is at slot " + std::to_string(applied.number) +
                           ", but the log is truncated up to slot " +
                           std::to_string(log->marks.cut.number) +
                           ", so the state is missing or outdated"});
    }
    return state;
}

Result<Survivor::Log, StorageError> Survivor::read_log(const std::optional<State>& state) const {
    if (!impl_->log) return impl_->log.error();
    const LogRemains& log = *impl_->log;
    Slot applied = log.marks.cut;
    if (state) applied = {state->globals ? state->globals->slot.number : 0};
    try {
        auto durable = log.tables.read_above(applied);
        if (!durable) return in(impl_->folder, durable.error());
        for (const auto& record : log.unsettled) replay(record, *durable);
        // What a state from elsewhere stands on was compared with nothing.
        if (state) durable->cut = std::max(durable->cut, state->replaced);
        Slot last = std::max(log.tables.last(), durable->cut);
        if (!durable->log.empty()) last = std::max(last, durable->log.rbegin()->first);
        auto chosen = chosen_in(log.tables, *durable, applied);
        auto recovered = recover(std::move(*durable), applied);
        recovered.log.erase(recovered.log.begin(), recovered.log.upper_bound(applied));
        return Log{log.marks,  log.others,     std::move(recovered),
                   log.writes, last < applied, std::move(chosen)};
    } catch (const DiskError& error) {
        return refusal(impl_->folder, error);
    }
}

}  // namespace gavel::persistence
