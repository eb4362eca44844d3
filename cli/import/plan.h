#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/import/source.h"

// What `gavel import` would write, before it writes anything.
namespace gavel::cli {

struct ImportRules {
    std::string from{};  // The tree that is copied; empty: all.
    std::string to{};    // What it becomes.
    bool drops_first_slash{};
    bool has_consul_endpoint{};
    bool copies_ephemeral{};
};

struct ImportedKey {
    std::string value{};
    std::uint64_t flags{};
    std::uint64_t replaces{};  // The revision of the key in the cluster; 0: there is none.
    bool clears_flags{};       // The cluster has the key with some.
    bool operator==(const ImportedKey&) const = default;
};
using ImportedKeys = std::map<std::string, ImportedKey>;

struct ImportPlan {
    ImportedKeys keys{};
    std::size_t found{};                   // In the tree.
    std::vector<std::string> ephemeral{};  // Left out.
    std::vector<std::string> unfit{};      // Each with its reason.
    std::size_t same{};                    // In the cluster already.
    std::vector<std::string> different{};  // There with another value.
};

// Without a slash at its end, nor one at its start if that is dropped.
std::string tree_named(std::string_view given, bool drops_first_slash);

// Empty: it can be written.
std::string why_not_imported(const std::string& name, const ImportedKey& key,
                             const ImportRules& rules);

ImportPlan plan_import(std::vector<ForeignKey> found, const ImportRules& rules);

// Gavel's own API has neither flags nor empty segments.
bool needs_consul_api(const std::string& name, const ImportedKey& key);

// Larger values do not fit into a transaction as base64.
inline constexpr std::size_t batched_bytes_max = 360U << 10U;

}  // namespace gavel::cli
