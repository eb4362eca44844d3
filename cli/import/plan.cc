#include "cli/import/plan.h"

#include <algorithm>
#include <optional>
#include "base/utf8.h"
#include "cli/common/consul_names.h"

namespace gavel::cli {
namespace {

// Returns nothing if the key is outside the imported tree.
std::optional<std::string> new_name_of(std::string_view name, const ImportRules& rules) {
    if (rules.drops_first_slash && name.starts_with('/')) name.remove_prefix(1);
    if (name == rules.from) return rules.to;
    if (!rules.from.empty()) {
        if (!name.starts_with(rules.from + '/')) return std::nullopt;
        name.remove_prefix(rules.from.size() + 1);
    }
    return (rules.to.empty() ? "" : rules.to + '/') + std::string(name);
}

}  // namespace

std::string import_error(const std::string& name, const ImportedKey& key,
                         const ImportRules& rules) {
    if (name.empty()) return "the key name would be empty";
    if (name.size() > long_name_bytes_max) return "the key name is longer than 2,048 bytes";
    // Consul writes U+FFFD in place of each invalid byte.
    if (!valid_utf8(name) || name.find("\xEF\xBF\xBD") != std::string::npos)
        return "the key name is not valid UTF-8";
    for (std::string_view rest = name; !rest.empty(); rest.remove_prefix(1)) {
        if (begins_with_control(rest)) return "the key name contains a control character";
    }
    if (key.value.size() > 1U << 20U) return "the value is larger than 1 MiB";
    if (!needs_consul_api(name, key)) return "";
    if (!rules.has_consul_endpoint)
        return key.flags != 0 || key.clears_flags ? "the key has Consul flags in the source or in "
                                                    "the cluster, which requires --consul-endpoint"
                                                  : "the key name has a segment that is empty, '.' "
                                                    "or '..', which requires --consul-endpoint";
    // Only a transaction accepts every name, because a path with an unprintable character is
    // rejected.
    const bool is_ascii = std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; });
    const std::size_t most =
        has_empty_or_dot_segment(name) || !is_ascii ? batched_bytes_max : 512U << 10U;
    return key.value.size() > most ? "the value is too large for the Consul API" : "";
}

std::string normalise_tree_name(std::string_view given, bool drops_first_slash) {
    if (drops_first_slash && given.starts_with('/')) given.remove_prefix(1);
    if (given.ends_with('/')) given.remove_suffix(1);
    return std::string(given);
}

bool needs_consul_api(const std::string& name, const ImportedKey& key) {
    return key.flags != 0 || key.clears_flags || is_consul_only_name(name);
}

bool has_long_names(const ImportPlan& plan) {
    return std::ranges::any_of(
        plan.keys, [](const auto& key) { return key.first.size() > short_name_bytes_max; });
}

void reject_long_names(ImportPlan& plan) {
    std::erase_if(plan.keys, [&plan](const auto& key) {
        if (key.first.size() <= short_name_bytes_max) return false;
        plan.invalid.push_back(key.first + ": the key name is longer than 400 bytes");
        return true;
    });
}

ImportPlan plan_import(std::vector<SourceKey> found, const ImportRules& rules) {
    ImportPlan plan;
    for (SourceKey& one : found) {
        const auto renamed = new_name_of(one.name, rules);
        if (!renamed) continue;
        ++plan.found;
        if (one.is_denied) {
            plan.invalid.push_back(one.name + ": permission denied by the source");
            continue;
        }
        if (one.is_ephemeral && !rules.copies_ephemeral) {
            plan.ephemeral.push_back(one.name + ": belongs to a session or a lease");
            continue;
        }
        const std::string& name = *renamed;
        // The empty root of the copied tree does not become a key.
        if (name.empty() && one.value.empty() && one.flags == 0) continue;
        ImportedKey key{std::move(one.value), one.flags};
        std::string why = import_error(name, key, rules);
        if (why.empty() && !plan.keys.try_emplace(name, std::move(key)).second)
            why = "another key also maps to " + name;
        if (!why.empty()) plan.invalid.push_back(one.name + ": " + why);
    }
    return plan;
}

}  // namespace gavel::cli
