#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/client/client.h"

namespace gavel::cli {

// This format level adds sign-in, policy limits, rule templates and long key names.
inline constexpr std::uint64_t multi_tenant_level = 8;

// Returns the cluster's format level. The caller needs permission to read the members.
Result<std::uint64_t, Failure> read_format_level(Client& client);

// Returns a sentence that says how to reach the level that `feature` needs.
std::string describe_missing_level(const std::string& feature);

// Fails below multi_tenant_level. It is for requests that older members would misunderstand.
std::optional<Failure> require_multi_tenant_level(Client& client, const std::string& feature);

}  // namespace gavel::cli
