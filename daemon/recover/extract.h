#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

#include "base/address.h"
#include "base/result.h"
#include "statemachine/machine.h"

// Reads keys from the state in a backup, for `gaveld recover --get` and `--export`.
namespace gavel::daemon {

Result<statemachine::Ptr<statemachine::KeyValue>, ConfigError> extract_key(
    const statemachine::Machine& state, const std::string& key);

// Writes one file for each permanent key with the prefix, as `gavel export` does, and returns their
// number. The folder must be new or empty. A prefix without keys is an error.
Result<std::size_t, ConfigError> extract_tree(const statemachine::Machine& state,
                                              const std::string& prefix,
                                              const std::filesystem::path& folder);

}  // namespace gavel::daemon
