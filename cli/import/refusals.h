#pragma once

#include <nlohmann/json.hpp>

#include "cli/client/failure.h"

namespace gavel::cli {

// Returns the failure for a key that changed between the import's read and its write.
Failure changed_meanwhile(const std::string& key);

// Translates an error of the Consul API into the terms of Gavel's own API. `operations` are those
// of the failed transaction.
Failure in_own_terms(Failure failure, const nlohmann::json& operations);

}  // namespace gavel::cli
