#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/import/source.h"

// What `gavel import` would write, before it writes anything.
namespace gavel::cli {

struct ImportRules {
    std::string from{};  // Only names that begin with it; it is taken off.
    std::string to{};    // Is put before them.
    bool drops_first_slash{};
    bool has_consul_endpoint{};
};

struct ImportedKey {
    std::string value{};
    std::uint64_t flags{};
    bool operator==(const ImportedKey&) const = default;
};
using ImportedKeys = std::map<std::string, ImportedKey>;

struct ImportPlan {
    ImportedKeys keys{};
    std::size_t ephemeral{};
    std::vector<std::string> unfit{};  // Each with its reason.
};

ImportPlan plan_import(std::vector<ForeignKey> found, const ImportRules& rules);

// Gavel's own API has neither flags nor empty segments.
bool needs_consul_api(const std::string& name, const ImportedKey& key);

// Larger values do not fit into a transaction as base64.
inline constexpr std::size_t batched_bytes_max = 360U << 10U;

}  // namespace gavel::cli
