#pragma once

#include <fcntl.h>
#include <lmdb.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "persistence/failure.h"

// LMDB behind RAII, as far as this room needs it. A failed call is a DiskError, thrown.
namespace gavel::persistence::lmdb {

inline void check(int code, const char* operation) {
    // LMDB makes EIO of a write that the volume had room for in part; the system said no such
    // thing.
    if (code == EIO && errno != EIO) code = ENOSPC;
    if (code != MDB_SUCCESS) throw DiskError{operation, code};
}

// One map on the disk. Default flags: a commit that returns is on the disk. MDB_NOTLS lets a read
// transaction belong to itself and not to the thread that began it.
class Environment {
public:
    Environment(const std::string& folder, std::uint64_t map_bytes, MDB_dbi tables_max) {
        make_file(folder + "/data.mdb");
        make_lock_file(folder + "/lock.mdb");
        MDB_env* env = nullptr;
        check(mdb_env_create(&env), "create");
        env_.reset(env);
        watch_for_damage();
        check(mdb_env_set_mapsize(env, map_bytes), "set the map size");
        check(mdb_env_set_maxdbs(env, tables_max), "set the number of tables");
        check(mdb_env_open(env, folder.c_str(), MDB_NOTLS, 0600), "open");
        int dead = 0;
        check(mdb_reader_check(env, &dead), "clear stale readers");
    }

    // With `none` not a byte changes on the disk, and no process may write there meanwhile. With
    // `may_run` readers take their places in LMDB's lock file.
    enum class Writer { none, may_run };
    static Environment read_only(const std::string& folder, MDB_dbi tables_max,
                                 Writer writer = Writer::none) {
        Environment environment;
        // A size of 0 maps as much as the writer did, which a limit on addresses may forbid here.
        // LMDB raises a size of 1 to the pages that the file has reached.
        for (const std::size_t map_bytes : {0U, 1U}) {
            MDB_env* env = nullptr;
            check(mdb_env_create(&env), "create");
            environment.env_.reset(env);
            check(mdb_env_set_mapsize(env, map_bytes), "set the map size");
            check(mdb_env_set_maxdbs(env, tables_max), "set the number of tables");
            environment.watch_for_damage();
            const unsigned flags =
                MDB_NOTLS | MDB_RDONLY | (writer == Writer::none ? MDB_NOLOCK : 0);
            const int code = mdb_env_open(env, folder.c_str(), flags, 0);
            if (code == ENOMEM && map_bytes == 0) continue;
            check(code, "open");
            break;
        }
        return environment;
    }

    MDB_env* get() const { return env_.get(); }

    std::size_t page_bytes() const {
        MDB_stat stat{};
        check(mdb_env_stat(get(), &stat), "read the page size");
        return stat.ms_psize;
    }

    // The largest size that it was last opened with.
    std::uint64_t map_bytes() const {
        MDB_envinfo info{};
        check(mdb_env_info(get(), &info), "read the database size");
        return info.me_mapsize;
    }

private:
    Environment() = default;

    // LMDB does not sync the first pages of a new file, and takes a file with half of them for a
    // foreign one. So a file gets its name only when they are durable.
    static void make_file(const std::string& path) {
        if (::access(path.c_str(), F_OK) == 0 || errno != ENOENT) return;
        const std::string draft = path + ".new";
        std::remove(draft.c_str());
        MDB_env* env = nullptr;
        check(mdb_env_create(&env), "create");
        const std::unique_ptr<MDB_env, Close> owned(env);
        check(mdb_env_open(env, draft.c_str(), MDB_NOSUBDIR | MDB_NOLOCK, 0600), "open");
        check(mdb_env_sync(env, 1), "sync the new database file");
        if (std::rename(draft.c_str(), path.c_str()) != 0)
            check(errno, "rename the new database file");
    }

    // LMDB would map it without blocks, and a full volume would then look like a damaged page.
    static void make_lock_file(const std::string& path) {
        const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (file < 0) return;
        const int code = ::posix_fallocate(file, 0, 8'192);
        ::close(file);
        if (code != ENOSPC && code != EDQUOT) return;
        std::remove(path.c_str());
        check(code, "create the lock file");
    }

    // A page that is not what LMDB takes for granted, a blank one for example, shows itself like
    // one that the disk does not give: to whoever reads it that is the same.
    void watch_for_damage() const {
        check(mdb_env_set_assert(get(), [](MDB_env*, const char*) { std::raise(SIGBUS); }),
              "install the corruption handler");
    }

    struct Close {
        void operator()(MDB_env* env) const { mdb_env_close(env); }
    };
    std::unique_ptr<MDB_env, Close> env_;
};

inline MDB_val value_of(std::string_view bytes) {
    // LMDB does not write through what it is given to read.
    return {bytes.size(), const_cast<char*>(bytes.data())};  // NOLINT
}

inline std::string_view view_of(const MDB_val& value) {
    return {static_cast<const char*>(value.mv_data), value.mv_size};
}

// A key of a table with MDB_INTEGERKEY: eight bytes in the machine's order.
class IntegerKey {
public:
    explicit IntegerKey(std::uint64_t number) : number_(number) {}
    std::string_view view() const {
        return {reinterpret_cast<const char*>(&number_), sizeof(number_)};  // NOLINT
    }
    static std::uint64_t number_of(std::string_view key) {
        std::uint64_t number{};
        if (key.size() != sizeof(number)) throw DiskError{"read a number", MDB_CORRUPTED};
        std::memcpy(&number, key.data(), sizeof(number));
        return number;
    }

private:
    std::uint64_t number_;
};

// Aborted unless it is committed. What it gives to read is valid until it ends or writes.
class Transaction {
public:
    enum class Kind : unsigned { write = 0, read = MDB_RDONLY };

    Transaction(const Environment& environment, Kind kind) {
        MDB_txn* transaction = nullptr;
        check(mdb_txn_begin(environment.get(), nullptr, static_cast<unsigned>(kind), &transaction),
              "begin");
        transaction_.reset(transaction);
    }

    MDB_txn* get() const { return transaction_.get(); }

    bool has_table(const char* name) { return find(table(nullptr, 0), name).has_value(); }
    MDB_dbi table(const char* name, unsigned flags) {
        MDB_dbi table{};
        check(mdb_dbi_open(get(), name, flags, &table), "open a table");
        return table;
    }

    // One that was made with these flags. They decide its order, and no sum covers them.
    MDB_dbi own_table(const char* name, unsigned flags) {
        const MDB_dbi opened = table(name, flags);
        unsigned stored = 0;
        check(mdb_dbi_flags(get(), opened, &stored), "read the type of a table");
        if (stored != (flags & ~unsigned{MDB_CREATE})) {
            throw DiskError{"verify the type of a table", MDB_CORRUPTED};
        }
        return opened;
    }

    std::optional<std::string_view> find(MDB_dbi table, std::string_view key) const {
        MDB_val wanted = value_of(key);
        MDB_val found{};
        const int code = mdb_get(get(), table, &wanted, &found);
        if (code == MDB_NOTFOUND) return std::nullopt;
        check(code, "read");
        return view_of(found);
    }

    // Room for a value of `bytes`, to be filled before the next call.
    char* put(MDB_dbi table, std::string_view key, std::size_t bytes, unsigned flags = 0) {
        MDB_val at = value_of(key);
        MDB_val room{bytes, nullptr};
        check(mdb_put(get(), table, &at, &room, flags | MDB_RESERVE), "write");
        return static_cast<char*>(room.mv_data);
    }

    void erase(MDB_dbi table, std::string_view key) {
        MDB_val at = value_of(key);
        const int code = mdb_del(get(), table, &at, nullptr);
        if (code != MDB_NOTFOUND) check(code, "delete");
    }

    // Bytes of the pages that a table fills.
    std::uint64_t bytes_of(MDB_dbi table) const {
        MDB_stat stat{};
        check(mdb_stat(get(), table, &stat), "read the size of a table");
        return (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) *
               static_cast<std::uint64_t>(stat.ms_psize);
    }

    // In the order of that table.
    bool is_before(MDB_dbi table, std::string_view one, std::string_view other) const {
        const MDB_val first = value_of(one);
        const MDB_val second = value_of(other);
        return mdb_cmp(get(), table, &first, &second) < 0;
    }

    // As LMDB counted them when it wrote them.
    std::uint64_t entries_of(MDB_dbi table) const {
        MDB_stat stat{};
        check(mdb_stat(get(), table, &stat), "read the size of a table");
        return stat.ms_entries;
    }

    void commit() { check(mdb_txn_commit(transaction_.release()), "commit"); }

private:
    struct Abort {
        void operator()(MDB_txn* transaction) const { mdb_txn_abort(transaction); }
    };
    std::unique_ptr<MDB_txn, Abort> transaction_;
};

// Ends before its transaction does.
class Cursor {
public:
    struct Item {
        std::string_view key{};
        std::string_view value{};
    };

    Cursor(const Transaction& transaction, MDB_dbi table) {
        MDB_cursor* cursor = nullptr;
        check(mdb_cursor_open(transaction.get(), table, &cursor), "open a cursor");
        cursor_.reset(cursor);
    }

    std::optional<Item> first() { return move({}, MDB_FIRST); }
    std::optional<Item> last() { return move({}, MDB_LAST); }
    std::optional<Item> next() { return move({}, MDB_NEXT); }
    std::optional<Item> previous() { return move({}, MDB_PREV); }
    // The first item at or after `key`.
    std::optional<Item> seek(std::string_view key) { return move(key, MDB_SET_RANGE); }
    void erase() { check(mdb_cursor_del(cursor_.get(), 0), "delete"); }

private:
    std::optional<Item> move(std::string_view to, MDB_cursor_op operation) {
        MDB_val key = value_of(to);
        MDB_val value{};
        const int code = mdb_cursor_get(cursor_.get(), &key, &value, operation);
        if (code == MDB_NOTFOUND) return std::nullopt;
        check(code, "read");
        return Item{view_of(key), view_of(value)};
    }

    struct Close {
        void operator()(MDB_cursor* cursor) const { mdb_cursor_close(cursor); }
    };
    std::unique_ptr<MDB_cursor, Close> cursor_;
};

}  // namespace gavel::persistence::lmdb
