#include "cli/tree/tree.h"

#include <utility>

#include "base/hex.h"
#include "cli/client/list_reader.h"
#include "cli/commands/key_calls.h"
#include "cli/common/text.h"
#include "cli/output/value.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

bool is_left_out(JsonView item, const TreeReading& reading) {
    if (reading.with_ephemeral) return false;
    return item["session"].exists() || item["ttl"].exists() ||
           (!reading.with_held && item["consul"]["session"].exists());
}

}  // namespace

void require_tree_name(const std::string& prefix) {
    if (prefix.ends_with('/')) return;
    throw UsageError{"the name of a tree ends in a slash; did you mean '" + prefix + "/'?"};
}

void require_fits_apply(const std::string& source, std::uint64_t keys, std::uint64_t bytes) {
    if (keys <= tree_keys_max && bytes <= tree_bytes_max) return;
    const std::string limit =
        keys > tree_keys_max ? count_text(tree_keys_max, "key") : size_text(tree_bytes_max);
    throw CommandFailure("too-much-at-once: '" + source + "' has more than " + limit +
                             ", the limit of one apply; divide it among several prefixes",
                         exit_limit);
}

void fail_without_keys(const std::string& prefix) {
    throw CommandFailure("key-not-found: no permanent key starts with '" + prefix + "'",
                         exit_not_found);
}

Tree read_tree(const Context& context, const std::string& prefix,
               std::optional<std::uint64_t> revision, const TreeReading& reading) {
    std::string target = "/v1/config?prefix=" + percent_encode(prefix) + '&' +
                         (reading.with_values ? exact_values : "keys_only=true");
    if (revision) target += "&revision=" + std::to_string(*revision);
    if (reading.is_stale) target += "&consistency=stale";

    Tree tree;
    std::uint64_t bytes = 0;
    const auto on_page = [&](const HttpResponse& response, JsonView page) {
        tree.revision = page["revision"].number();
        if (response.header("gavel-partial").empty()) return;
        throw CommandFailure("forbidden: you may read only some keys under '" + prefix +
                                 "'; a tree needs the permission read on its whole prefix",
                             exit_denied);
    };
    const auto on_item = [&](JsonView item) {
        if (is_left_out(item, reading)) return;
        const std::string key = item["key"].text();
        auto value = reading.with_values ? exact_value(item) : std::string();
        if (!value || !key.starts_with(prefix))
            throw CommandFailure("bad-answer: the list has an invalid item for '" + key + "'");
        bytes += value->size();
        tree.values.emplace_hint(tree.values.end(), key.substr(prefix.size()),
                                 TreeValue{*std::move(value), item["content_type"].text()});
        if (reading.must_fit_apply) require_fits_apply(prefix, tree.values.size(), bytes);
    };
    require(read_list(context.client(), {.target = target, .member = "items", .on_page = on_page},
                      on_item));
    return tree;
}

}  // namespace gavel::cli
