#include "cli/import/plan.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "base/base64.h"
#include "base/utf8.h"
#include "cli/commands/key_calls.h"
#include "cli/common/content_type.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/import/existing_keys.h"
#include "cli/output/value.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

constexpr std::size_t imported_name_bytes_max = 2'048;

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

// Returns an empty string if the key can be written.
std::string import_error(const std::string& name, const ImportedKey& key,
                         const ImportRules& rules) {
    if (name.empty()) return "the key name would be empty";
    if (name.size() > imported_name_bytes_max) return "the key name is longer than 2,048 bytes";
    // Consul writes U+FFFD in place of each invalid byte.
    if (!valid_utf8(name) || name.contains("\xEF\xBF\xBD"))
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

// An overwritten key keeps its content type. Returns an empty string if the value is valid for it.
std::string type_error(const std::string& type, const std::string& value) {
    const bool needs_utf8 = lower(type).ends_with("charset=utf-8");
    const std::string why = is_json_type(type)                 ? json_complaint(value)
                            : needs_utf8 && !valid_utf8(value) ? "the value is not valid UTF-8"
                                                               : "";
    return why.empty() ? why : "the existing key has the content type " + type + ", but " + why;
}

void compare_with_existing(ImportPlan& plan, const ImportRules& rules, JsonView item) {
    const auto found = plan.keys.find(item["key"].text());
    if (found == plan.keys.end()) return;
    auto& [name, key] = *found;
    const JsonView consul = item["consul"];
    const std::string flags = consul["flags"].exists() ? consul["flags"].text() : "0";
    const std::string value = item["value"].text();
    key.clears_flags = flags != "0" && key.flags == 0;
    key.replaces = item["revision"].number();
    key.replaced_bytes = decoded_size(value);

    // A write would leave the key with its session, whose expiry may delete it.
    std::string why = consul["session"].exists() ? "the existing key is locked by a Consul session"
                                                 : import_error(name, key, rules);
    const bool has_same_value =
        key.replaced_bytes == key.value.size() && value == base64(key.value);
    if (why.empty() && !has_same_value && !needs_consul_api(name, key))
        why = type_error(item["content_type"].text(), key.value);
    if (!why.empty()) {
        plan.invalid.push_back(name + ": " + why);
        plan.keys.erase(found);
    } else if (item["session"].exists()) {
        plan.different.push_back(name + ": the existing key is ephemeral");
    } else if (item["ttl"].exists()) {
        plan.different.push_back(name + ": the existing key has a TTL");
    } else if (flags != std::to_string(key.flags)) {
        plan.different.push_back(name + ": the existing key has different flags");
    } else if (!has_same_value) {
        plan.different.push_back(name + ": the existing key has a different value");
    } else {
        ++plan.unchanged;
        plan.keys.erase(found);
    }
}

// Values that shrink free nothing, because they may be written last.
std::uint64_t growth_under(const std::string& prefix, const ImportedKeys& keys, bool in_bytes) {
    std::uint64_t growth = 0;
    for (auto at = keys.lower_bound(prefix); at != keys.end() && at->first.starts_with(prefix);
         ++at) {
        const auto& [name, key] = *at;
        if (key.replaces == 0) growth += in_bytes ? name.size() : 1;
        if (in_bytes) growth += key.value.size() - std::min(key.value.size(), key.replaced_bytes);
    }
    return growth;
}

}  // namespace

std::string normalise_tree_name(std::string_view given, bool drops_first_slash) {
    if (drops_first_slash && given.starts_with('/')) given.remove_prefix(1);
    if (given.ends_with('/')) given.remove_suffix(1);
    return std::string(given);
}

bool needs_consul_api(const std::string& name, const ImportedKey& key) {
    return key.flags != 0 || key.clears_flags || is_consul_only_name(name);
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

void check_quotas(const Context& context, const ImportedKeys& keys) {
    const auto listed = request(context, {.target = "/v1/quotas"});
    for (const auto& quota : array_in(listed, "quotas")) {
        const std::string prefix = text_of(quota, "prefix");
        for (const std::string resource : {"keys", "bytes"}) {
            if (!quota.contains(resource)) continue;
            const std::uint64_t limit = number_in(quota.at(resource), "limit");
            const std::uint64_t left =
                limit - std::min(limit, number_in(quota.at(resource), "used"));
            const std::uint64_t needed = growth_under(prefix, keys, resource == "bytes");
            if (needed <= left) continue;
            throw CommandFailure("quota-exceeded: the import needs " + std::to_string(needed) +
                                     ' ' + resource + ", but the quota for " +
                                     (prefix.empty() ? "the whole cluster" : "'" + prefix + "'") +
                                     " has " + std::to_string(left) + " left",
                                 exit_limit);
        }
    }
}

void compare_with_cluster(const Context& context, ImportPlan& plan, const ImportRules& rules) {
    std::vector<std::string> names;
    names.reserve(plan.keys.size());
    for (const auto& entry : plan.keys) names.push_back(entry.first);
    read_existing_keys(context.client(), names,
                       [&](JsonView item) { compare_with_existing(plan, rules, item); });
}

}  // namespace gavel::cli
