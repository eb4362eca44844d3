#pragma once

#include <memory>

#include "persistence/state/merged_rows.h"
#include "persistence/state/state_reader.h"

namespace gavel::persistence {

// Returns a reader for the state in `files`, which must not be empty. The reader holds `token`
// until it is destroyed.
std::unique_ptr<StateReader> make_row_file_reader(RowFiles files, std::shared_ptr<void> token);

}  // namespace gavel::persistence
