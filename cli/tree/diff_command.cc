#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/arguments/help.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/commands/key_calls.h"
#include "cli/common/content_type.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/output/text_diff.h"
#include "cli/output/value.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

std::string key_history_target(const std::string& key) {
    return "/v1/history?key=" + percent_encode(key);
}

struct DiffOptions {
    std::string key{};
    std::optional<std::uint64_t> from{};
    std::optional<std::uint64_t> to{};
};

// The last change: from the revision before it to its own.
void find_last_change(const Context& context, DiffOptions& options) {
    const auto page =
        request(context, {.target = key_history_target(options.key) + "&limit=1&keys_only=true"});
    const auto changes = array_in(page, "changes");
    if (changes.empty()) throw CommandFailure("bad-answer: the response lists no changes");
    options.to = changes[0].value("revision", std::uint64_t{1});
    options.from = *options.to - 1;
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

void diff(const Context& context, DiffOptions options) {
    if (!options.from) find_last_change(context, options);
    std::string target = key_history_target(options.key) + "&from=" + std::to_string(*options.from);
    if (options.to) target += "&to=" + std::to_string(*options.to);
    const auto get = [&](const std::string& full) {
        return context.client().call({.target = full});
    };
    auto response = context.prints_json() ? with_exact_values(target, get) : get(target);
    if (!response) {
        const Failure& failure = response.error();
        throw CommandFailure(
            failure, {hint_if_version_was_given(context, failure, options.from, options.key)});
    }
    const JsonDocument document(std::move(response->body));
    const JsonView answer = document.root();
    if (!answer.exists()) throw CommandFailure(not_json_failure(*response));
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
    context.out << "--- " << side(from, options.key, answer["from_revision"]) << "\n+++ "
                << side(to, options.key, answer["to_revision"]) << '\n';
    // No line differs where an empty value came or went. Nor does one for the same text under
    // another type, for the same JSON written otherwise, or for bytes.
    const char* const unseen = !from.is_object() || !to.is_object()
                                   ? "the value is empty\n"
                                   : "the bytes or the content type differ\n";
    context.out << (lines.empty() ? unseen : lines) << std::flush;
}

}  // namespace

void add_diff_command(Command& app) {
    auto& command = app.add_command("diff", "Compare the values of a key at two revisions",
                                    {.group = HelpGroup::keys,
                                     .reports_omissions = false,
                                     .examples = "gavel diff app/db\n"
                                                 "gavel diff app/db --from 6328759594012"});
    auto& options = command.runs(diff);
    command.add_argument("KEY", options.key, "Key to compare");
    auto* from = command.add_number("--from", options.from,
                                    "Older revision (default: just before the last change)");
    command
        .add_number("--to", options.to,
                    "Newer revision; requires --from (default: the current revision)")
        ->needs(from);
}

}  // namespace gavel::cli
