#pragma once

#include <memory>

#include "persistence/merged_rows.h"
#include "persistence/row_census.h"
#include "persistence/state_reader.h"

// The state that some files make up, for a start and for others.
namespace gavel::persistence {

// As StateStore::load(). It throws a DiskError or a DamagedFile.
void load_rows(const RowFiles& files, RowCensus& census, const TakeRow& row, const TakeKey& key);

// `files` is not empty. It keeps `token` for as long as it lives.
std::unique_ptr<StateReader> reader_of(RowFiles files, std::shared_ptr<void> token);

}  // namespace gavel::persistence
