#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/access/access_call.h"
#include "cli/arguments/author.h"
#include "cli/arguments/hints.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/commands/guard.h"
#include "cli/common/content_type.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/output/text_diff.h"

namespace gavel::cli {

namespace {

std::string history_target(const std::string& key) {
    return "/v1/history?key=" + percent_encode(key);
}

int history(const Context& context, const std::string& key, std::optional<std::uint64_t> limit) {
    Client client(context.endpoints);
    const auto changes = fetch_all(client, history_target(key), "changes", limit);
    if (!changes) return context.fail(changes.error());
    const Column value{"VALUE", [](const nlohmann::json& item) {
                           return value_cell(item, value_columns_in_table);
                       }};
    std::vector<Column> columns{column("REVISION", "revision"),
                                column("CHANGE", "kind"),
                                column("VERSION", "version"),
                                column("TIME", "time"),
                                column("AUTHOR", "author"),
                                column("REASON", "reason"),
                                value};
    if (std::ranges::any_of(*changes, [](const auto& one) { return one.contains("identity"); })) {
        columns.insert(columns.begin() + 4, column("IDENTITY", "identity"));
    }
    print_list(context, *changes, columns, "revision");
    return exit_success;
}

int erase_history(const Context& context, const std::string& key) {
    Client client(context.endpoints);
    const auto answer =
        call_json(client, {.method = "DELETE", .target = history_target(key), .needs_key = true});
    if (!answer) return context.fail(answer.error());
    return print_access_change(
        context, *answer,
        "erased the old values of " + key + " (" + text_of(*answer, "erased") + ')');
}

struct DiffOptions {
    std::string key{};
    std::optional<std::uint64_t> from{};
    std::optional<std::uint64_t> to{};
};

// The last change: from the revision before it to its own.
std::optional<Failure> find_last_change(Client& client, DiffOptions& options) {
    const auto page = call_json(client, {.target = history_target(options.key) + "&limit=1"});
    if (!page) return page.error();
    const auto changes = page->value("changes", nlohmann::json::array());
    if (changes.empty())
        return Failure{.code = "bad-answer", .detail = "the response lists no changes"};
    options.to = changes[0].value("revision", std::uint64_t{1});
    options.from = *options.to - 1;
    return std::nullopt;
}

// JSON with a member on each line; bytes that are no text as they are shown in lists.
std::string lines_of(const nlohmann::json& item) {
    const auto value = item.find("value");
    if (!item.is_object() || value == item.end()) return {};
    if (text_of(item, "encoding") == "base64")
        return value_cell(item, value_columns_in_table) + '\n';
    const bool is_text = value->is_string() && !is_json_type(text_of(item, "content_type"));
    return is_text ? value->get<std::string>() : write_json(*value, 2) + '\n';
}

std::string side(const nlohmann::json& item, const std::string& key, const std::string& revision) {
    return item.is_null() ? "(no such key)" : printable(key) + " at revision " + revision;
}

int diff(const Context& context, DiffOptions options) {
    Client client(context.endpoints);
    if (!options.from) {
        if (const auto failure = find_last_change(client, options)) return context.fail(*failure);
    }
    std::string target = history_target(options.key) + "&from=" + std::to_string(*options.from);
    if (options.to) target += "&to=" + std::to_string(*options.to);
    const auto answer = call_json(client, {.target = target});
    if (!answer) {
        const int code = context.fail(answer.error());
        hint_if_version_was_given(context, answer.error(), options.from, options.key);
        return code;
    }
    if (context.format == Format::json || context.format == Format::jsonl) {
        print_json(context, *answer);
        return exit_success;
    }
    const auto from = answer->value("from", nlohmann::json());
    const auto to = answer->value("to", nlohmann::json());
    if (answer->value("same", false)) {
        context.say("no difference");
        return exit_success;
    }
    const std::string lines = text_diff(lines_of(from), lines_of(to));
    if (context.format == Format::value) {
        if (text_of(from, "encoding") == "base64" || text_of(to, "encoding") == "base64")
            context.say("the values differ; a binary value is shown only by its size");
        context.out << lines << std::flush;
        return exit_success;
    }
    context.out << "--- " << side(from, options.key, text_of(*answer, "from_revision")) << "\n+++ "
                << side(to, options.key, text_of(*answer, "to_revision")) << '\n';
    // No line differs where an empty value came or went. Nor does one for the same text under
    // another type, for the same JSON written otherwise, or for bytes.
    const char* const unseen = from.is_null() || to.is_null()
                                   ? "the value is empty\n"
                                   : "the bytes or the content type differ\n";
    context.out << (lines.empty() ? unseen : lines) << std::flush;
    return exit_success;
}

struct RollbackOptions {
    std::string target{};
    bool is_prefix = false;
    std::optional<std::uint64_t> to{};
    std::optional<std::uint64_t> if_as_at{};
    bool dry_run = false;
    GuardOptions guard{};
    Note note{};
};

int rollback(const Context& context, const RollbackOptions& options) {
    const bool is_prefix =
        options.is_prefix || options.target.empty() || options.target.ends_with('/');
    nlohmann::json body = {{is_prefix ? "prefix" : "key", options.target},
                           {"to_revision", *options.to}};
    if (options.if_as_at) body["if_as_at"] = *options.if_as_at;
    if (const auto failure = check_utf8(body)) return context.fail(*failure);
    Client client(context.endpoints);
    Call call{.method = "POST",
              .target = std::string("/v1/rollback") + (options.dry_run ? "?dry_run=true" : ""),
              .body = body.dump(),
              .needs_key = !options.dry_run};
    if (const auto refused = add_guard(call, options.guard, context)) return *refused;
    add_note(call, context, options.note);
    const auto answer = call_json(client, call);
    if (!answer) {
        const int code = context.fail(answer.error());
        hint_if_version_was_given(context, answer.error(), options.to,
                                  is_prefix ? "KEY" : options.target);
        return code;
    }
    if (context.format == Format::json || context.format == Format::jsonl) {
        print_json(context, *answer);
        return exit_success;
    }
    if (context.format == Format::value) {
        context.out << text_of(*answer, "revision") << std::endl;
        return exit_success;
    }
    const auto changes = answer->value("changes", nlohmann::json::array());
    for (const auto& change : changes) {
        context.out << text_of(change, "kind") << "  " << printable(text_of(change, "key")) << '\n';
    }
    const auto count =
        answer->value("restored", std::size_t{0}) + answer->value("deleted", std::size_t{0});
    if (options.dry_run && count > changes.size()) {
        context.say("showing the first " + std::to_string(changes.size()) + " of " +
                    std::to_string(count) + " changes");
    }
    context.out << (options.dry_run ? "would roll back " : "rolled back ")
                << printable(options.target.empty() ? "all keys" : options.target)
                << " to revision " << text_of(*answer, "to_revision") << ", "
                << text_of(*answer, "restored") << " restored, " << text_of(*answer, "deleted")
                << " deleted";
    if (!options.dry_run) context.out << ": revision " << text_of(*answer, "revision");
    context.out << std::endl;
    return exit_success;
}

void add_history(CLI::App& app, Action& action) {
    struct Options {
        std::string key{};
        std::optional<std::uint64_t> limit{};
        bool erases{};
    };
    auto options = std::make_shared<Options>();
    auto* command = app.add_subcommand("history", "List the changes to a key, newest first");
    command->add_option("KEY", options->key, "Key to inspect")->required();
    auto* limit =
        add_number(*command, "--limit", options->limit, "Show at most this many changes", 1);
    command
        ->add_flag("--erase", options->erases,
                   "Permanently erase all values of the key except the current one")
        ->excludes(limit);
    command->callback([&action, options] {
        action = [options](Context& context) {
            if (options->erases) return erase_history(context, options->key);
            return history(context, options->key, options->limit);
        };
    });
}

void add_diff(CLI::App& app, Action& action) {
    auto options = std::make_shared<DiffOptions>();
    auto* command = app.add_subcommand("diff", "Compare the values of a key at two revisions");
    command->add_option("KEY", options->key, "Key to compare")->required();
    auto* from = add_number(*command, "--from", options->from,
                            "Older revision (default: just before the last change)");
    add_number(*command, "--to", options->to,
               "Newer revision; requires --from (default: the current revision)")
        ->needs(from);
    command->callback([&action, options] {
        action = [options](Context& context) { return diff(context, *options); };
    });
}

void add_rollback(CLI::App& app, Action& action) {
    auto options = std::make_shared<RollbackOptions>();
    auto* command =
        app.add_subcommand("rollback", "Roll a key or a prefix back to an earlier revision");
    command
        ->add_option("KEY|PREFIX", options->target,
                     "Key to roll back; treated as a prefix if it ends with '/' or is empty")
        ->required();
    add_number(*command, "--to", options->to,
               "Revision (not version) to roll back to, as listed by gavel history")
        ->required();
    add_number(*command, "--if-as-at", options->if_as_at,
               "Roll back only if the keys are unchanged since this revision, which --dry-run -o "
               "value prints");
    command->add_flag("--prefix", options->is_prefix, "Treat the argument as a prefix");
    command->add_flag("--dry-run", options->dry_run,
                      "Show what would change without changing anything");
    add_guard_options(*command, options->guard);
    add_note_options(*command, options->note);
    command->callback([&action, options] {
        action = [options](Context& context) { return rollback(context, *options); };
    });
}

}  // namespace

void add_history_commands(CLI::App& app, Action& action) {
    add_history(app, action);
    add_diff(app, action);
    add_rollback(app, action);
}

}  // namespace gavel::cli
