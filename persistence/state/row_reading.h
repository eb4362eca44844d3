#pragma once

#include <memory>

#include "persistence/state/merged_rows.h"
#include "persistence/state/state_reader.h"

// The state that some files make up, for snapshots and backups.
namespace gavel::persistence {

// `files` is not empty. It keeps `token` for as long as it lives.
std::unique_ptr<StateReader> reader_of(RowFiles files, std::shared_ptr<void> token);

}  // namespace gavel::persistence
