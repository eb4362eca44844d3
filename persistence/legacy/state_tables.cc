#include "persistence/legacy/state_tables.h"

#include <algorithm>
#include <array>
#include <mutex>
#include <set>
#include <utility>

#include "base/invariant.h"
#include "persistence/failure.h"
#include "persistence/legacy/row_pipeline.h"
#include "persistence/legacy/sliced_sync.h"
#include "persistence/legacy/table_layout.h"
#include "persistence/lmdb/owner.h"
#include "persistence/lmdb/record.h"
#include "persistence/lmdb/record_table.h"
#include "persistence/lmdb/search_check.h"
#include "persistence/state/row_prefetch.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

using lmdb::Transaction;
using statemachine::Globals;
using statemachine::Revision;
using statemachine::Row;
using statemachine::RowValue;
using statemachine::Table;

constexpr std::string_view globals_key = "globals";
constexpr std::string_view replaced_key = "replaced";

std::size_t index_of(Table table) {
    for (std::size_t i = 0; i < row_tables.size(); ++i) {
        if (row_tables[i].table == table) return i;
    }
    invariant_broken("every row belongs to a known table", __FILE__, __LINE__);
}

// `replaced` need not be there, so it would vanish under a damaged key.
bool has_stray_key(const Transaction& transaction, const RecordTable& meta) {
    lmdb::Cursor cursor(transaction, meta.handle());
    std::string room;
    for (auto item = cursor.first(); item; item = cursor.next()) {
        const bool is_known =
            item->key == globals_key || item->key == replaced_key || is_key_of_owner(item->key);
        if (!is_known && !meta.open(transaction, *item, room)) return true;
    }
    return false;
}

StateTableHandles open_tables(const lmdb::Environment& environment) {
    Transaction transaction(environment, Transaction::Kind::read);
    const auto tables = StateTableHandles::open(transaction, 0);
    transaction.commit();  // Keeps the tables open.
    return tables;
}

// The commits that open snapshots read. From any thread.
class CommitsRead {
public:
    void add(std::uint64_t commit) {
        const std::lock_guard guard(mutex_);
        commits_.insert(commit);
    }
    void remove(std::uint64_t commit) {
        const std::lock_guard guard(mutex_);
        commits_.erase(commits_.find(commit));
    }
    std::optional<std::uint64_t> oldest() const {
        const std::lock_guard guard(mutex_);
        if (commits_.empty()) return std::nullopt;
        return *commits_.begin();
    }

private:
    mutable std::mutex mutex_;
    std::multiset<std::uint64_t> commits_;
};

}  // namespace

struct StateTables::Impl {
    explicit Impl(StateEnvironment& opened)
        : state(opened),
          environment(*opened.handle()),
          tables(open_tables(environment)),
          meta(environment, tables.meta, tables.pieces, owner_of(state.owner()), "meta") {
        for (std::size_t i = 0; i < tables.count; ++i) make_record_table(i);
    }

    void make_record_table(std::size_t index) {
        rows[index].emplace(environment, tables.rows[index], tables.pieces, owner_of(state.owner()),
                            row_tables[index].name);
    }
    void make_table_for(std::span<const Row> changed);
    void write(Transaction& transaction, std::span<const Row> changed);
    void pass_a_commit() const;
    void free_memory();
    void write_table(Transaction& transaction, std::span<const Row> changed);
    Result<std::optional<Globals>, StorageError> read_globals(const Transaction& transaction) const;
    std::optional<StorageError> read_rows(const Transaction& transaction, Table table,
                                          RowPipeline& relay) const;

    StateEnvironment& state;
    lmdb::Environment& environment;
    std::mutex reopening;  // Held while another thread begins or ends a transaction.
    StateTableHandles tables;
    RecordTable meta;
    std::array<std::optional<RecordTable>, row_tables.size()> rows{};
    CommitsRead snapshots{};
    std::uint64_t written_bytes = 0;  // Of pages, about, since the environment was opened.
    bool has_committed = false;       // At the last try of this run.
};

StateTables::StateTables(StateEnvironment& environment)
    : impl_(std::make_unique<Impl>(environment)) {
    if (!environment.is_read_only())
        file_ = std::make_unique<VolumeFile>(environment.path() / "data.mdb");
}

StateTables::~StateTables() = default;

void StateTables::commit(std::span<const Row> rows, const Globals& globals,
                         const YieldHook& yield) {
    try {
        impl_->state.retry().run([&] {
            // The last run may have ended right after replace() had written. open() cannot see to
            // that: a state that is refused afterwards must stay as it was. A commit that lacked
            // room needs the pages that the last one gave free, too.
            if (!std::exchange(impl_->has_committed, false)) impl_->pass_a_commit();
            impl_->make_table_for(rows);
            Transaction transaction(impl_->environment, Transaction::Kind::write);
            const std::uint64_t written_before = impl_->written_bytes;
            constexpr std::size_t rows_at_once = 512;
            for (std::size_t at = 0; at < rows.size(); at += rows_at_once) {
                impl_->write(transaction,
                             rows.subspan(at, std::min(rows_at_once, rows.size() - at)));
                yield();
            }
            impl_->meta.put(transaction, globals_key, proto::encode(globals));
            raise_level(transaction, impl_->tables.meta, globals.level);
            constexpr std::uint64_t large_bytes = 4U << 20U;
            std::optional<SlicedSync> gently;
            if (impl_->written_bytes - written_before >= large_bytes) gently.emplace();
            transaction.commit();
            impl_->has_committed = true;
        });
        impl_->state.reload_mark();
        impl_->free_memory();
    } catch (const DiskError& error) {
        end_process(StateEnvironment::name, error);
    }
}

void StateTables::release_pages() {
    impl_->written_bytes += bytes_used();
    try {
        impl_->free_memory();
    } catch (const DiskError& error) {
        end_process(StateEnvironment::name, error);
    }
}

// The pages of a small commit are not worth it, and an open snapshot leaves it to a later one.
// LMDB keeps the memory of its largest transaction, and only reopening the environment frees it.
void StateTables::Impl::free_memory() {
    constexpr std::uint64_t kept_bytes_max = 16 << 20;
    const std::lock_guard guard(reopening);
    if (written_bytes < kept_bytes_max || snapshots.oldest() ||
        !environment.reopen(StateEnvironment::tables_max))
        return;
    written_bytes = 0;
    invariant(open_tables(environment) == tables,
              "tables that are opened in one order get the same handles");
}

// By a commit of its own, so that readers on other threads find either both handle and table, or
// neither.
void StateTables::Impl::make_table_for(std::span<const Row> changed) {
    Table last{};
    for (const Row& row : changed) last = std::max(last, row.key.table);
    while (row_tables[tables.count - 1].table < last) {
        const RowTable& next = row_tables.at(tables.count);
        const std::lock_guard guard(reopening);
        Transaction transaction(environment, Transaction::Kind::write);
        const MDB_dbi made = transaction.own_table(next.name, MDB_CREATE);
        raise_level(transaction, tables.meta, next.level);
        transaction.commit();
        tables.rows[tables.count] = made;
        make_record_table(tables.count++);
    }
}

void StateTables::Impl::write(Transaction& transaction, std::span<const Row> changed) {
    while (!changed.empty()) {
        std::size_t count = 1;
        while (count < changed.size() && changed[count].key.table == changed[0].key.table) ++count;
        write_table(transaction, changed.first(count));
        changed = changed.subspan(count);
    }
}

// Rows of one table. What lies beyond its last key is appended, which fills the pages.
void StateTables::Impl::write_table(Transaction& transaction, std::span<const Row> changed) {
    const RecordTable& table = *rows[index_of(changed[0].key.table)];
    std::string last;
    lmdb::Cursor cursor(transaction, table.handle());
    if (const auto item = cursor.last()) last = item->key;
    for (std::size_t at = 0; at < changed.size(); ++at) {
        prefetch_rows(changed.subspan(at));
        written_bytes += 4'096;
        const std::string& key = changed[at].key.key;
        if (std::holds_alternative<std::monostate>(changed[at].value)) {
            table.erase(transaction, cursor, key);
            continue;
        }
        const std::string value = proto::encode(changed[at].value);
        written_bytes += value.size();
        if (key <= last) {
            table.put(transaction, cursor, key, value);
            continue;
        }
        table.put(transaction, key, value, true);
        last = key;
    }
}

// Damage may hide the globals. load() tells of it then.
bool StateTables::has_state() const {
    try {
        const Transaction transaction(impl_->environment, Transaction::Kind::read);
        return transaction.find(impl_->tables.meta, globals_key) ||
               has_stray_key(transaction, impl_->meta);
    } catch (const DiskError&) {
        return true;
    }
}

Result<std::optional<Globals>, StorageError> StateTables::load(const RowBatchSink& take) {
    try {
        const Transaction transaction(impl_->environment, Transaction::Kind::read);
        if (has_stray_key(transaction, impl_->meta)) throw DiskError{"find a row", MDB_CORRUPTED};
        auto globals = impl_->read_globals(transaction);
        if (!globals || !*globals) return globals;
        std::optional<StorageError> error;
        const auto read = [&](RowPipeline& relay) {
            for (const auto& each : std::span(row_tables).first(impl_->tables.count)) {
                if (!error) error = impl_->read_rows(transaction, each.table, relay);
            }
        };
        constexpr std::size_t portion_rows = 4'096;
        statemachine::PreparedRows portion;
        RowPipeline::run(read, [&](RowPipeline::Item& item) {
            std::visit([&portion](auto& row) { portion.add(std::move(row)); }, item);
            if (portion.size() == portion_rows) take(std::exchange(portion, {}));
        });
        take(std::move(portion));
        if (error) return *error;
        if (!is_searchable(transaction, impl_->tables.pieces))
            throw DiskError{"find a row", MDB_CORRUPTED};
        return globals;
    } catch (const DiskError& error) {
        return StorageError{explain(StateEnvironment::name, error)};
    }
}

Result<std::optional<Globals>, StorageError> StateTables::Impl::read_globals(
    const Transaction& transaction) const {
    const auto stored = transaction.find(tables.meta, globals_key);
    if (!stored) return std::optional<Globals>();
    std::string room;
    const auto payload = meta.open(transaction, {globals_key, *stored}, room);
    if (payload) {
        if (auto globals = proto::decode_globals(*payload))
            return std::optional(std::move(*globals));
    }
    return StorageError{
        "the state's metadata is corrupt; remove this member and rejoin it with an empty data "
        "directory"};
}

std::optional<StorageError> StateTables::Impl::read_rows(const Transaction& transaction,
                                                         Table table, RowPipeline& relay) const {
    const std::size_t index = index_of(table);
    SearchCheck search(transaction, tables.rows[index]);
    lmdb::Cursor cursor(transaction, tables.rows[index]);
    std::uint64_t position = 0;
    std::string room;
    for (auto item = cursor.first(); item; item = cursor.next()) {
        ++position;
        const auto payload = rows[index]->open(transaction, *item, room);
        // The next row that stands in pieces takes the room.
        const bool stays = payload && payload->data() != room.data();
        const auto view =
            stays && table == Table::keys ? proto::view_key_row(*payload) : std::nullopt;
        if (view && view->key == item->key) {
            relay.add(*view);
            search.add(*item);
            continue;
        }
        auto value = payload ? proto::decode_row(table, *payload)
                             : Result<RowValue>(make_error_code(boost::system::errc::bad_message));
        if (!value) {
            return StorageError{
                "row " + std::to_string(position) + " of the state table '" +
                row_tables[index].name +
                "' is corrupt; remove this member and rejoin it with an empty data directory"};
        }
        relay.add(Row{{table, std::string(item->key)}, std::move(*value)});
        search.add(*item);
    }
    // Or later commits would put rows beside those that they are to replace.
    if (!search.has_passed()) throw DiskError{"find a row", MDB_CORRUPTED};
    return std::nullopt;
}

// LMDB uses what a commit gave free from the next but one on.
void StateTables::Impl::pass_a_commit() const {
    Transaction transaction(environment, Transaction::Kind::write);
    const auto stored = transaction.find(tables.meta, globals_key);
    if (!stored) return;
    const std::string same(*stored);
    char* room = transaction.put(tables.meta, globals_key, same.size());
    std::copy(same.begin(), same.end(), room);
    transaction.commit();
}

bool StateTables::replace_within(std::chrono::steady_clock::duration /*timeout*/,
                                 std::span<const Row> rows, const Globals& globals) {
    try {
        impl_->state.retry().run([&] {
            impl_->pass_a_commit();  // Beside the old state the new one may need every page.
            impl_->make_table_for(rows);
            Transaction transaction(impl_->environment, Transaction::Kind::write);
            // Long globals stand in pieces whose numbers are given to the new rows below: were they
            // taken away only when their successor is written, they would take those of rows along.
            impl_->meta.erase(transaction, globals_key);
            for (const MDB_dbi table : impl_->tables.present()) transaction.clear(table);
            transaction.clear(impl_->tables.pieces);
            impl_->write(transaction, rows);
            impl_->meta.put(transaction, globals_key, proto::encode(globals));
            raise_level(transaction, impl_->tables.meta, globals.level);
            impl_->meta.put(transaction, replaced_key, packed(globals.applied));
            transaction.commit();
        });
        // The next commit needs the pages of the old state.
        impl_->state.retry().run([&] { impl_->pass_a_commit(); });
        impl_->state.reload_mark();
        impl_->free_memory();
        return true;
    } catch (const DiskError& error) {
        end_process(StateEnvironment::name, error);
    }
}

Revision StateTables::replaced() const {
    try {
        const Transaction transaction(impl_->environment, Transaction::Kind::read);
        const auto stored = transaction.find(impl_->tables.meta, replaced_key);
        if (!stored) return 0;
        std::string room;
        const auto payload = impl_->meta.open(transaction, {replaced_key, *stored}, room);
        const auto slot = payload ? unpacked_number(*payload) : std::nullopt;
        if (slot) return *slot;
        // What it guards against is worse than a log with less in it.
        const auto globals = impl_->read_globals(transaction);
        if (globals && *globals) return (*globals)->applied;
        throw DiskError{"read the state's applied slot", MDB_CORRUPTED};
    } catch (const DiskError& error) {
        end_process(StateEnvironment::name, error);
    }
}

// ---- Reading in pieces --------------------------------------------------------------------------

class StateTables::Reader final : public StateReader {
public:
    Reader(Impl& store, Transaction reading, Globals read)
        : store_(store),
          transaction_(std::make_unique<Transaction>(std::move(reading))),
          globals_(std::move(read)) {
        store_.snapshots.add(transaction_->commit_number());
    }
    ~Reader() override {
        const std::lock_guard guard(store_.reopening);
        store_.snapshots.remove(transaction_->commit_number());
        transaction_.reset();
    }

    const Globals& globals() const override { return globals_; }
    Result<Piece, StorageError> read(const statemachine::RowKey& after, std::size_t bytes) override;

private:
    Impl& store_;
    std::unique_ptr<Transaction> transaction_;
    Globals globals_;
    const std::size_t tables_ = store_.tables.count;  // That its transaction sees.
};

bool StateTables::has_snapshots() const {
    const std::lock_guard guard(impl_->reopening);
    return impl_->snapshots.oldest().has_value();
}

Result<std::unique_ptr<StateReader>, StorageError> StateTables::snapshot() const {
    const std::lock_guard guard(impl_->reopening);
    try {
        Transaction transaction(impl_->environment, Transaction::Kind::read);
        auto globals = impl_->read_globals(transaction);
        if (!globals) return globals.error();
        if (!*globals) return std::unique_ptr<StateReader>();
        return std::unique_ptr<StateReader>(
            std::make_unique<Reader>(*impl_, std::move(transaction), std::move(**globals)));
    } catch (const DiskError& error) {
        return StorageError{explain(StateEnvironment::name, error)};
    }
}

Result<StateReader::Piece, StorageError> StateTables::Reader::read(
    const statemachine::RowKey& after, std::size_t bytes) {
    Piece piece;
    std::size_t held = 0;
    std::string room;
    try {
        for (std::size_t i = 0; i < tables_; ++i) {
            const Table table = row_tables[i].table;
            if (table < after.table) continue;
            lmdb::Cursor cursor(*transaction_, store_.tables.rows[i]);
            auto item = table == after.table ? checked_seek(cursor, after.key) : cursor.first();
            if (item && table == after.table && item->key == after.key) item = cursor.next();
            for (; item; item = cursor.next()) {
                if (held >= bytes) return piece;
                const auto payload = store_.rows[i]->open(*transaction_, *item, room);
                if (!payload) {
                    return StorageError{std::string("a row of the state table '") +
                                        row_tables[i].name + "' is corrupt"};
                }
                held += item->key.size() + payload->size();
                piece.rows.push_back({{table, std::string(item->key)}, std::string(*payload)});
            }
        }
    } catch (const DiskError& error) {
        return StorageError{explain(StateEnvironment::name, error)};
    }
    piece.last = true;
    return piece;
}

std::uint64_t StateTables::bytes_held() const {
    const std::lock_guard guard(impl_->reopening);
    const auto oldest = impl_->snapshots.oldest();
    if (!oldest) return 0;
    try {
        const Transaction transaction(impl_->environment, Transaction::Kind::read);
        return lmdb::pages_freed_since(transaction, *oldest) * impl_->environment.page_bytes();
    } catch (const DiskError& error) {
        end_process(StateEnvironment::name, error);
    }
}

std::uint64_t StateTables::bytes_used() const {
    const std::lock_guard guard(impl_->reopening);
    try {
        const Transaction transaction(impl_->environment, Transaction::Kind::read);
        std::uint64_t bytes =
            transaction.bytes_of(impl_->tables.meta) + transaction.bytes_of(impl_->tables.pieces);
        for (const MDB_dbi table : impl_->tables.present()) bytes += transaction.bytes_of(table);
        return bytes;
    } catch (const DiskError& error) {
        end_process(StateEnvironment::name, error);
    }
}

}  // namespace gavel::persistence
