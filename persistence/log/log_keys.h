#pragma once

#include "paxos/records.h"
#include "persistence/lmdb/lmdb.h"
#include "persistence/lmdb/record_table.h"

namespace gavel::persistence {

// Returns whether the keys of the log's table reliably show which slots have entries. The checksum
// of a corrupt entry does not confirm its key, and under a wrong key its real slot would appear
// empty. The keys must be ascending (integrity.h). `cut` is the slot before the oldest entry.
bool has_reliable_keys(const lmdb::Transaction& transaction, const RecordTable& log,
                       paxos::Slot cut);

}  // namespace gavel::persistence
