#pragma once

#include "persistence/state/merged_rows.h"
#include "persistence/state/size_estimator.h"
#include "persistence/state/state_reader.h"

namespace gavel::persistence {

// Implements StateStore::load_prepared() for row files. Throws DiskError or CorruptFile.
//
// Each thread takes one range of names at a time and does all the work for its rows. A separate
// reader thread would move every byte between processor caches.
void load_rows(const RowFiles& files, SizeEstimator& estimator, const RowBatchSink& take);

}  // namespace gavel::persistence
