#pragma once

#include <nlohmann/json.hpp>

#include "cli/client/failure.h"

namespace gavel::cli {

// Returns the failure for a key that changed between the import's read and its write.
Failure concurrent_change_failure(const std::string& key);

// Translates an error of the Consul API into the terms of Gavel's own API. `operations` are those
// of the failed transaction.
Failure translate_consul_error(Failure failure, const nlohmann::json& operations);

}  // namespace gavel::cli
