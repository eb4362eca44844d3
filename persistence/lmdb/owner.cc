#include "persistence/lmdb/owner.h"

#include <utility>

namespace gavel::persistence {
namespace {

constexpr std::string_view format_key = "format";
constexpr std::string_view identity_key = "identity";
const Seal ownerless{"", "meta"};

std::optional<std::string_view> read(const lmdb::Transaction& transaction, MDB_dbi meta,
                                     std::string_view key) {
    const auto stored = transaction.find(meta, key);
    return stored ? ownerless.open(key, *stored) : std::nullopt;
}

std::optional<std::uint64_t> stored_level(const lmdb::Transaction& transaction, MDB_dbi meta) {
    const auto payload = read(transaction, meta, format_key);
    return payload ? unpacked_number(*payload) : std::nullopt;
}

}  // namespace

bool is_blank(const lmdb::Transaction& transaction) {
    MDB_dbi main{};
    lmdb::check(mdb_dbi_open(transaction.get(), nullptr, 0, &main), "open the main table");
    MDB_stat stat{};
    lmdb::check(mdb_stat(transaction.get(), main, &stat), "inspect the main table");
    return stat.ms_entries == 0;
}

bool is_key_of_owner(std::string_view key) { return key == format_key || key == identity_key; }

void write_owner(lmdb::Transaction& transaction, MDB_dbi meta, const Identity& identity) {
    ownerless.put(transaction, meta, format_key, packed(identity.format_level));
    ownerless.put(transaction, meta, identity_key, packed(identity));
}

Result<Identity, StorageError> read_owner(lmdb::Transaction& transaction) {
    const MDB_dbi meta = transaction.own_table("meta", 0);
    const auto format = stored_level(transaction, meta);
    if (!format) return StorageError{"not a Gavel data directory, or its format record is corrupt"};
    if (*format > statemachine::newest_level) {
        return StorageError{.what = "written at format level " + std::to_string(*format) +
                                    ", but this gaveld supports levels up to " +
                                    std::to_string(statemachine::newest_level) +
                                    "; use a newer version",
                            .is_too_new = true,
                            .is_final = true};
    }
    const auto payload = read(transaction, meta, identity_key);
    auto identity = payload ? unpacked_identity(*payload) : std::nullopt;
    if (!identity) return StorageError{"the member's identity record is corrupt"};
    return std::move(*identity);
}

statemachine::FormatLevel read_level(const lmdb::Transaction& transaction, MDB_dbi meta) {
    return stored_level(transaction, meta).value_or(statemachine::first_level);
}

void raise_level(lmdb::Transaction& transaction, MDB_dbi meta, statemachine::FormatLevel level) {
    if (level > read_level(transaction, meta)) {
        ownerless.put(transaction, meta, format_key, packed(level));
    }
}

StorageError in(const std::filesystem::path& folder, const StorageError& error) {
    return {folder.string() + ": " + error.what, error.nothing_there, error.is_too_new,
            error.is_final, error.is_of_another};
}

}  // namespace gavel::persistence
