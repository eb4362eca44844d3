#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/import/source.h"

// The plan says what `gavel import` would write, before it writes anything.
namespace gavel::cli {

struct ImportRules {
    std::string from{};  // This is the tree to copy. If it is empty, all keys are copied.
    std::string to{};    // This prefix replaces `from`.
    bool drops_first_slash{};
    bool has_consul_endpoint{};
    bool copies_ephemeral{};
};

struct ImportedKey {
    std::string value{};
    std::uint64_t flags{};
    std::uint64_t replaces{};  // This is the revision of the existing key, or 0 if there is none.
    bool clears_flags{};       // The existing key has flags, and the imported one has none.
    std::size_t replaced_bytes{};  // This is the size of the existing value.
    bool operator==(const ImportedKey&) const = default;
};
using ImportedKeys = std::map<std::string, ImportedKey>;

struct ImportPlan {
    ImportedKeys keys{};
    std::size_t found{};                   // This counts the source's keys in the tree.
    std::vector<std::string> ephemeral{};  // These keys are skipped.
    std::vector<std::string> invalid{};    // Each entry includes its reason.
    std::size_t unchanged{};               // This counts the keys that the cluster already has.
    std::vector<std::string> different{};  // These keys exist with a different value.
};

// Removes a trailing slash, and also a leading one if `drops_first_slash` is set.
std::string normalise_tree_name(std::string_view given, bool drops_first_slash);

ImportPlan plan_import(std::vector<SourceKey> found, const ImportRules& rules);

// Gavel's own API supports neither flags nor empty path segments.
bool needs_consul_api(const std::string& name, const ImportedKey& key);

// Larger values do not fit into a transaction as base64.
inline constexpr std::size_t batched_bytes_max = 360U << 10U;

// Compares the plan with the cluster's keys, and removes those that are unchanged or cannot be
// replaced.
void compare_with_cluster(const Context& context, ImportPlan& plan, const ImportRules& rules);

// Fails if the keys together would exceed a quota that the caller may see. The cluster itself can
// check only one batch at a time.
void check_quotas(const Context& context, const ImportedKeys& keys);

}  // namespace gavel::cli
