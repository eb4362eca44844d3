#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "cli/client/client.h"
#include "cli/context.h"
#include "cli/output/render.h"

// The commands on keys share these functions.
namespace gavel::cli {

std::string key_target(const std::string& key);

// Scripts read many keys, so the message names the one that is missing.
Failure naming_missing_key(Failure failure, const std::string& key);

// Prints the response to a put.
void print_put(const Context& context, const nlohmann::json& response, const std::string& key);

// Shows the beginning of each value in a table.
Column value_column();

// Returns advice if `name` is no key, but the name of a tree without its slash.
std::string hint_if_tree_was_meant(const Context& context, const Failure& failure,
                                   const std::string& name);

// A response that embeds a JSON value loses its bytes, so commands request values in base64.
inline constexpr const char* exact_values = "values=base64";

// Returns `request(target)` with exact values. Members of 0.3.0 reject the parameter on some
// routes, so a rejected request is repeated without it.
template <class Request>
auto with_exact_values(const std::string& target, const Request& request) {
    const char separator = !target.contains('?') ? '?' : '&';
    auto response = request(target + separator + exact_values);
    const bool is_rejected = !response && (response.error().code == "unknown-parameter" ||
                                           response.error().code == "bad-parameter");
    if (is_rejected) return request(target);
    return response;
}

Result<nlohmann::json, Failure> get_with_exact_values(Client& client, const std::string& target);

// Changes the tree of an item as write_readable() changes its text.
void add_readable_value(nlohmann::json& item);

// The Consul API redirects such a path, so the key must be written in a transaction.
inline bool has_empty_or_dot_segment(std::string_view name) {
    const std::string path = '/' + std::string(name) + (name.ends_with('/') ? "" : "/");
    return path.contains("//") || path.contains("/./") || path.contains("/../");
}

// Only the Consul API can write such a name (docs/consul.md).
inline bool is_consul_only_name(std::string_view name) {
    return name.ends_with('/') || has_empty_or_dot_segment(name);
}

}  // namespace gavel::cli
