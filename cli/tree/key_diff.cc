#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/arguments/help.h"
#include "cli/client/api_call.h"
#include "cli/client/points.h"
#include "cli/commands/key_calls.h"
#include "cli/common/content_type.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/output/text_diff.h"
#include "cli/output/value.h"
#include "cli/runner.h"
#include "cli/tree/diff.h"

namespace gavel::cli {

namespace {

std::string key_history_target(const std::string& key) {
    return "/v1/history?key=" + percent_encode(key);
}

std::uint64_t last_change_of(const Context& context, const std::string& key) {
    const auto page =
        request(context, {.target = key_history_target(key) + "&limit=1&keys_only=true"});
    const auto changes = array_in(page, "changes");
    if (changes.empty()) throw CommandFailure("bad-answer: the response lists no changes");
    return changes[0].value("revision", std::uint64_t{1});
}

// JSON with a member on each line; bytes that are no text as they are shown in lists.
std::string lines_of(JsonView item) {
    const JsonView value = item["value"];
    if (!value.exists()) return {};
    if (item["encoding"].is("base64")) return value_cell(item, value_columns_in_table) + '\n';
    if (value.is_string() && !is_json_type(item["content_type"].text())) return value.text();
    std::string lines;
    value.write(lines, {.indent = 2});
    lines += '\n';
    return lines;
}

std::string side(JsonView item, const std::string& key, JsonView revision) {
    return item.is_object() ? printable(key) + " at revision " + revision.text() : "(no such key)";
}

void print_key_diff(const Context& context, const std::string& key, JsonView answer) {
    if (context.prints_json()) {
        nlohmann::json tree = answer;
        std::for_each(tree.begin(), tree.end(), add_readable_value);
        return print_json(context, tree);
    }
    const JsonView from = answer["from"];
    const JsonView to = answer["to"];
    if (answer["same"].is_true()) return context.say("no difference");
    const std::string lines = text_diff(lines_of(from), lines_of(to));
    if (context.format == Format::value) {
        if (from["encoding"].is("base64") || to["encoding"].is("base64"))
            context.say("the values differ; a binary value is shown only by its size");
        context.out << lines << std::flush;
        return;
    }
    context.out << "--- " << side(from, key, answer["from_revision"]) << "\n+++ "
                << side(to, key, answer["to_revision"]) << '\n';
    // No line differs where an empty value came or went. Nor does one for the same text under
    // another type, for the same JSON written otherwise, or for bytes.
    const char* const unseen = !from.is_object() || !to.is_object()
                                   ? "the value is empty\n"
                                   : "the bytes or the content type differ\n";
    context.out << (lines.empty() ? unseen : lines) << std::flush;
}

}  // namespace

bool diff_key(const Context& context, const DiffOptions& options) {
    const std::string& key = options.name;
    auto from = resolve_point_if_given(context, options.from, key, false);
    auto to = resolve_point_if_given(context, options.to, key, false);
    if (!from) {
        to = last_change_of(context, key);
        from = *to - 1;
    }
    std::string target = key_history_target(key) + "&from=" + std::to_string(*from);
    if (to) target += "&to=" + std::to_string(*to);
    const auto get = [&](const std::string& full) {
        return context.client().call({.target = full});
    };
    auto response = context.prints_json() ? with_exact_values(target, get) : get(target);
    if (!response) {
        const Failure& failure = response.error();
        throw CommandFailure(failure, {hint_if_version_was_given(context, failure, from, key),
                                       hint_if_tree_was_meant(context, failure, key)});
    }
    const JsonDocument document(std::move(response->body));
    if (!document.root().exists()) throw CommandFailure(not_json_failure(*response));
    print_key_diff(context, key, document.root());
    return !document.root()["same"].is_true();
}

}  // namespace gavel::cli
