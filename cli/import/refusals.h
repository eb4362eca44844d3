#pragma once

#include <nlohmann/json.hpp>

#include "cli/client/failure.h"

namespace gavel::cli {

// A key was changed between the import's look and its write.
Failure changed_meanwhile(const std::string& key);

// What Consul's API has refused, in the terms of Gavel's own. `operations`: of a transaction.
Failure in_own_terms(Failure failure, const nlohmann::json& operations);

}  // namespace gavel::cli
