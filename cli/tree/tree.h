#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "cli/context.h"

// A tree is the set of keys under a prefix that ends in a slash.
namespace gavel::cli {

struct TreeValue {
    std::string bytes{};
    std::string content_type{};  // A file has none.

    friend bool operator==(const TreeValue&, const TreeValue&) = default;
};

struct Tree {
    std::uint64_t revision = 0;
    std::map<std::string, TreeValue> values{};  // The names are relative to the prefix.
};

struct TreeReading {
    bool with_ephemeral = false;  // This includes the keys with a TTL.
    // A permanent key that a Consul session holds has a value to deliver, but an apply leaves it.
    bool with_held = false;
    bool with_values = true;  // Without values, only the names and the content types are read.
    bool is_stale = false;    // The member that responds need not be current.
    // If this is set, a tree that one apply cannot write is refused as soon as that is known.
    bool must_fit_apply = false;
};

// These are the limits of POST /v1/apply.
inline constexpr std::uint64_t tree_keys_max = 10'000;
inline constexpr std::uint64_t tree_bytes_max = 16U << 20U;
inline constexpr std::uint64_t tree_value_bytes_max = 1U << 20U;

// Ends the command with a usage error unless `prefix` ends in a slash.
void require_tree_name(const std::string& prefix);

// Ends the command if `source` has more keys or bytes than one apply can write.
void require_fits_apply(const std::string& source, std::uint64_t keys, std::uint64_t bytes);

// Ends the command with the error for a tree that has no keys.
[[noreturn]] void fail_without_keys(const std::string& prefix);

// Reads the exact bytes of all keys at one revision, by default the current one. A prefix without
// keys gives an empty tree. If the caller may read only a part of the tree, the command ends.
Tree read_tree(const Context& context, const std::string& prefix,
               std::optional<std::uint64_t> revision, const TreeReading& reading = {});

}  // namespace gavel::cli
