#pragma once

#include "paxos/records.h"
#include "persistence/lmdb/lmdb.h"
#include "persistence/lmdb/record_table.h"

namespace gavel::persistence {

// Whether the keys of the log's table tell in which slots the member has entries. The sum of a
// damaged entry vouches for no key: under a wrong one its own slot would count as never accepted
// in. The keys must rise (search_check.h). `cut`: the slot before the oldest entry.
bool has_sound_keys(const lmdb::Transaction& transaction, const RecordTable& log, paxos::Slot cut);

}  // namespace gavel::persistence
