#include "cli/commands/key_calls.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.h"
#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/output/value.h"
#include "cli/runner.h"

namespace gavel::cli {

std::string key_target(const std::string& key) { return "/v1/config/" + percent_encode(key); }

Failure naming_missing_key(Failure failure, const std::string& key) {
    if (failure.code != "key-not-found") return failure;
    failure.detail = key.ends_with('/') ? "no keys start with '" + key + "'"
                                        : "key '" + key + "' does not exist";
    return failure;
}

void print_put(const Context& context, const nlohmann::json& response, const std::string& key) {
    const std::string revision = text_of(response, "revision");
    print_result(
        context, response, revision,
        "put " + key + ": revision " + revision + ", version " + text_of(response, "version"));
}

Column value_column() {
    return {"VALUE", [](JsonView item) { return value_cell(item, value_columns_in_table); }};
}

std::string hint_if_tree_was_meant(const Context& context, const Failure& failure,
                                   const std::string& name) {
    // The owner of a tree may lack the permission for the key of the same name.
    if (name.ends_with('/') || (failure.code != "key-not-found" && failure.code != "forbidden"))
        return {};
    const auto page = call_json(
        context.client(),
        {.target = "/v1/config?keys_only=true&limit=1&prefix=" + percent_encode(name + '/')});
    if (!page || array_in(*page, "items").empty()) return {};
    return "the tree of keys under '" + printable(name) + "' is spelt '" + printable(name) + "/'";
}

Result<nlohmann::json, Failure> get_with_exact_values(Client& client, const std::string& target) {
    return with_exact_values(
        target, [&client](const std::string& full) { return call_json(client, {.target = full}); });
}

void add_readable_value(nlohmann::json& item) {
    if (text_of(item, "encoding") != "base64") return;
    item["value_base64"] = text_of(item, "value");
    auto bytes = decode_base64(text_of(item, "value"));
    if (!bytes) return;
    const std::string readable = readable_json(*std::move(bytes), text_of(item, "content_type"));
    if (readable.empty()) return;
    item.erase("encoding");
    // As text, an object keeps the order and the duplicates of its members.
    const bool is_structured = readable.starts_with('{') || readable.starts_with('[');
    item["value"] = is_structured ? nlohmann::json::binary({readable.begin(), readable.end()})
                                  : parse_json(readable);
}

}  // namespace gavel::cli
