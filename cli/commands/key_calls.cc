#include "cli/commands/key_calls.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "cli/client/api_call.h"
#include "cli/common/content_type.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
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
    return {"VALUE",
            [](const nlohmann::json& item) { return value_cell(item, value_columns_in_table); }};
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
    auto bytes = exact_value(item);
    if (!bytes || !valid_utf8(*bytes)) return;
    item.erase("encoding");
    if (is_json_type(text_of(item, "content_type"))) {
        auto document = parse_json_preserving("{\"value\":" + *bytes + '}', "value");
        if (document.is_object()) {
            item["value"] = std::move(document["value"]);
            return;
        }
    }
    item["value"] = *std::move(bytes);
}

std::optional<std::string> exact_value(const nlohmann::json& item) {
    if (!item.contains("value_base64")) return std::nullopt;
    return decode_base64(text_of(item, "value_base64"));
}

}  // namespace gavel::cli
