#include "persistence/log/log_keys.h"

#include <cstdint>
#include <string>

namespace gavel::persistence {
namespace {

using lmdb::Cursor;
using lmdb::IntegerKey;
using lmdb::Transaction;

// A leader fills every slot up to the highest one that a member reports, even if that entry is
// corrupt.
constexpr std::uint64_t slot_gap_max = 65'536;

// Returns whether the checksum matches a key that differs in one byte and fits between the entry's
// neighbours.
bool matches_another_key(const Transaction& transaction, const RecordTable& log,
                         const Cursor::Item& item, std::uint64_t before, std::uint64_t after) {
    std::string key(item.key);
    std::string buffer;
    for (char& byte : key) {
        const char stored = byte;
        for (int flipped = 1; flipped <= UINT8_MAX; ++flipped) {
            byte = static_cast<char>(stored ^ flipped);
            const std::uint64_t slot = IntegerKey::number_of(key);
            const bool is_free = before < slot && slot < after;
            if (is_free && log.open(transaction, {key, item.value}, buffer)) return true;
        }
        byte = stored;
    }
    return false;
}

}  // namespace

bool has_reliable_keys(const Transaction& transaction, const RecordTable& log, paxos::Slot cut) {
    Cursor cursor(transaction, log.handle());
    std::uint64_t before = cut.number;
    std::string buffer;
    for (auto item = cursor.first(); item;) {
        const auto next = cursor.next();
        const std::uint64_t slot = IntegerKey::number_of(item->key);
        const std::uint64_t after = next ? IntegerKey::number_of(next->key) : UINT64_MAX;
        // An entry between two adjacent slots has only one possible key, so most entries need not
        // be read.
        const bool is_pinned = slot == before + 1 && after == slot + 1;
        if (!is_pinned && !log.open(transaction, *item, buffer)) {
            if (slot <= before || (!next && slot - before > slot_gap_max)) return false;
            if (matches_another_key(transaction, log, *item, before, after)) return false;
        }
        before = slot;
        item = next;
    }
    return true;
}

}  // namespace gavel::persistence
