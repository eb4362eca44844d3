#pragma once

#include "persistence/state/merged_rows.h"
#include "persistence/state/row_census.h"
#include "persistence/state/state_reader.h"

namespace gavel::persistence {

// As StateStore::load_ready(). It throws a DiskError or a DamagedFile.
//
// Each core takes a stretch of names at a time, and does all the work for its rows. One thread that
// reads for another would move every byte between their caches.
void load_rows(const RowFiles& files, RowCensus& census, const TakeReady& take);

}  // namespace gavel::persistence
