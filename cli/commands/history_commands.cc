#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/access/access_call.h"
#include "cli/arguments/completion.h"
#include "cli/arguments/help.h"
#include "cli/client/api_call.h"
#include "cli/client/list_reader.h"
#include "cli/commands.h"
#include "cli/commands/guard.h"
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

std::string history_target(const std::string& key) {
    return "/v1/history?key=" + percent_encode(key);
}

void list_changes(const Context& context, const std::string& key,
                  std::optional<std::uint64_t> limit) {
    ListPrinter printer(
        context,
        {column("REVISION", "revision"), column("CHANGE", "kind"), column("VERSION", "version"),
         column("TIME", "time"), optional_column("IDENTITY", "identity"),
         column("AUTHOR", "author"), column("REASON", "reason"), value_column()},
        "revision");
    const auto read = [&](const std::string& target) {
        return read_list(context.client(), {target, "changes", limit},
                         [&printer](JsonView change) { printer.add(change); });
    };
    require(context.prints_json() ? with_exact_values(history_target(key), read)
                                  : read(history_target(key)));
    printer.finish();
}

void erase_history(const Context& context, const std::string& key) {
    const auto answer = request(context, write_call("DELETE", history_target(key)));
    print_access_change(context, answer,
                        "erased the old values of " + key + " (" + text_of(answer, "erased") + ')');
}

struct HistoryOptions {
    std::string key{};
    std::optional<std::uint64_t> limit{};
    bool erases{};
};

void history(const Context& context, const HistoryOptions& options) {
    if (options.erases) return erase_history(context, options.key);
    list_changes(context, options.key, options.limit);
}

struct DiffOptions {
    std::string key{};
    std::optional<std::uint64_t> from{};
    std::optional<std::uint64_t> to{};
};

// The last change: from the revision before it to its own.
void find_last_change(const Context& context, DiffOptions& options) {
    const auto page =
        request(context, {.target = history_target(options.key) + "&limit=1&keys_only=true"});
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
    std::string target = history_target(options.key) + "&from=" + std::to_string(*options.from);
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

struct RollbackOptions {
    std::string target{};
    bool is_prefix = false;
    bool all = false;
    std::vector<std::string> except{};
    std::optional<std::uint64_t> to{};
    std::optional<std::uint64_t> if_as_at{};
    bool dry_run = false;
    WriteOptions write{};
};

std::string hint_at_exceptions(const Failure& failure) {
    const auto problem = parse_json(failure.body);
    if (!problem.contains("blocking_keys")) return {};
    std::string flags;
    for (const auto& key : texts_in(problem, "blocking_keys"))
        flags += " --except " + quote_for_bash(key, 0);
    return "to roll back the other keys, add:" + flags;
}

void print_rollback(const Context& context, const nlohmann::json& answer,
                    const RollbackOptions& options) {
    const auto changes = array_in(answer, "changes");
    for (const auto& change : changes) {
        context.out << text_of(change, "kind") << "  " << printable(text_of(change, "key")) << '\n';
    }
    const auto count =
        answer.value("restored", std::size_t{0}) + answer.value("deleted", std::size_t{0});
    if (options.dry_run && count > changes.size()) {
        context.say("showing the first " + std::to_string(changes.size()) + " of " +
                    std::to_string(count) + " changes");
    }
    const std::string target = options.all ? "all keys" : printable(options.target);
    if (count == 0) {
        context.out << "nothing to roll back: "
                    << "no permanent key of " << target << " differs from revision "
                    << text_of(answer, "to_revision") << std::endl;
        return;
    }
    context.out << (options.dry_run ? "would roll back " : "rolled back ") << target
                << " to revision " << text_of(answer, "to_revision") << ", "
                << text_of(answer, "restored") << " restored, " << text_of(answer, "deleted")
                << " deleted";
    if (!options.dry_run) context.out << ": revision " << text_of(answer, "revision");
    context.out << std::endl;
}

void rollback(const Context& context, const RollbackOptions& options) {
    const bool is_prefix = options.is_prefix || options.all || options.target.ends_with('/');
    nlohmann::json body = {{"to_revision", *options.to}};
    if (options.all) {
        body["all"] = true;
    } else {
        body[is_prefix ? "prefix" : "key"] = options.target;
    }
    if (!options.except.empty()) body["except"] = options.except;
    if (options.if_as_at) body["if_as_at"] = *options.if_as_at;
    check_utf8(body);
    Call call{.method = "POST",
              .target = std::string("/v1/rollback") + (options.dry_run ? "?dry_run=true" : ""),
              .body = body.dump(),
              .needs_key = !options.dry_run};
    apply_write_options(call, options.write, context);
    const auto answer = call_json(context.client(), call);
    if (!answer) {
        const Failure& failure = answer.error();
        throw CommandFailure(
            failure, {hint_if_version_was_given(context, failure, options.to,
                                                is_prefix ? "KEY" : options.target),
                      is_prefix ? "" : hint_if_tree_was_meant(context, failure, options.target),
                      hint_at_exceptions(failure)});
    }
    print_result(context, *answer, text_of(*answer, "revision"),
                 [&] { print_rollback(context, *answer, options); });
}

void add_history(Command& app) {
    auto& command =
        app.add_command("history", "List the changes to a key, newest first",
                        {.group = HelpGroup::keys, .examples = "gavel history app/db --limit 10"});
    auto& options = command.runs(history);
    command.add_argument("KEY", options.key, "Key to inspect");
    auto* limit = command.add_number("--limit", options.limit, "Show at most this many changes", 1);
    command
        .add_flag("--erase", options.erases,
                  "Permanently erase all values of the key except the current one")
        ->excludes(limit);
}

void add_diff(Command& app) {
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

void add_rollback(Command& app) {
    auto& command =
        app.add_command("rollback", "Roll a key or a tree of keys back to an earlier revision",
                        {.group = HelpGroup::keys,
                         .examples = "gavel rollback app/db --to 6328759594012\n"
                                     "gavel rollback app/ --to 6328759594012 --dry-run"});
    auto& options = command.runs(rollback);
    auto* target =
        command.add_name("KEY|TREE/", options.target, "Key to roll back, or a tree such as app/");
    command.add_flag("--all", options.all, "Roll back every key of the cluster")->excludes(target);
    command.add_list("--except", options.except, "Leave this key or tree alone; may be repeated")
        ->type_name("KEY|TREE/");
    command
        .add_number("--to", options.to,
                    "Revision (not version) to roll back to, as listed by gavel history")
        ->required();
    command.add_number(
        "--if-as-at", options.if_as_at,
        "Roll back only if the keys are unchanged since this revision, which --dry-run -o "
        "value prints");
    command
        .add_flag("--prefix", options.is_prefix,
                  "Take the argument as a literal prefix: app then covers apple, too")
        ->needs(target);
    command.add_flag("--dry-run", options.dry_run,
                     "Show what would change, and fail if the real run would");
    add_write_options(command, options.write);
    command.require_given("KEY, TREE/ or --all",
                          [&options] { return !options.target.empty() || options.all; });
}

}  // namespace

void add_history_commands(Command& app) {
    add_history(app);
    add_diff(app);
    add_rollback(app);
}

}  // namespace gavel::cli
