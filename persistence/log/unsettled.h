#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "paxos/records.h"
#include "persistence/log/journal.h"
#include "persistence/log/marks.h"
#include "persistence/storage_error.h"

namespace gavel::persistence {

// The journal of a log, and what it held when the last run ended: the records of the batches above
// the settled one, in order.
struct Unsettled {
    Journal journal;
    std::uint64_t batches{};  // The number of the last one.
    std::vector<paxos::Record> records{};

    // `place`: the log's folder.
    static Result<Unsettled, StorageError> open(const std::filesystem::path& place,
                                                const Identity& identity, const Marks& marks,
                                                Journal::Access access = Journal::Access::append);
};

// The payload of a batch that says how many batches went to the tables without the journal. One
// wrong bit can make LMDB take the commit before its last, and only the journal can tell.
std::string receipt_for(std::uint64_t direct);
inline constexpr statemachine::FormatLevel level_of_receipts = 2;

}  // namespace gavel::persistence
