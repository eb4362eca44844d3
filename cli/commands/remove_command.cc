#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/client/list_reader.h"
#include "cli/commands.h"
#include "cli/commands/guard.h"
#include "cli/commands/key_calls.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

struct RemoveOptions {
    std::string key{};
    bool recursive = false;
    bool atomic = false;
    bool dry_run = false;
    std::optional<std::uint64_t> if_revision{};
    WriteOptions write{};
};

// A member removes a large tree within one request, at about 300,000 keys a second. An attempt that
// times out is not wasted, because the next one continues it.
constexpr std::chrono::seconds tree_attempt_limit{15};
constexpr std::chrono::minutes tree_patience{2};

[[noreturn]] void fail_to_remove(const Context& context, const Failure& failure,
                                 const RemoveOptions& options) {
    throw CommandFailure(naming_missing_key(failure, options.key),
                         {hint_if_tree_was_meant(context, failure, options.key)});
}

// Prints the keys that the caller may read.
void print_doomed(const Context& context, const RemoveOptions& options) {
    const std::string& name = options.key;
    ListPrinter printer(context, {column("KEY", "key")}, "key");
    if (!options.recursive ||
        (!name.ends_with('/') && context.client().call({.target = key_target(name)})))
        printer.add(JsonDocument::of({{"key", name}}).root());
    if (options.recursive) {
        const std::string tree = name.ends_with('/') ? name : name + '/';
        const auto listed =
            read_list(context.client(),
                      {"/v1/config?prefix=" + percent_encode(tree) + "&keys_only=true", "items"},
                      [&printer](JsonView item) { printer.add(item); });
        if (!listed && listed.error().code != "forbidden") throw CommandFailure(listed.error());
    }
    printer.finish();
}

// The member gives the verdict, with the request of the real run.
void preview_removal(const Context& context, const RemoveOptions& options, Call call) {
    call.target += options.recursive ? "&dry_run=true" : "?dry_run=true";
    call.needs_key = false;
    const auto verdict = call_json(context.client(), call);
    if (!verdict) fail_to_remove(context, verdict.error(), options);
    print_doomed(context, options);
    context.say("dry run: would remove " +
                count_text(verdict->value("deleted", std::size_t{1}), "key"));
}

void remove_keys(const Context& context, const RemoveOptions& options) {
    if (options.key.ends_with('/') && !options.key.starts_with('/') && !options.recursive)
        throw CommandFailure("'" + options.key +
                             "' names a tree of keys; pass -r to remove them all");
    Call call = write_call("DELETE", key_target(options.key));
    if (options.recursive) {
        call.target += options.atomic ? "?recursive=true&atomic=true" : "?recursive=true";
        call.attempt_limit = tree_attempt_limit;
        call.patience = tree_patience;
    }
    if (options.if_revision)
        call.headers.emplace_back("If-Match", '"' + std::to_string(*options.if_revision) + '"');
    apply_write_options(call, options.write, context);
    if (options.dry_run) return preview_removal(context, options, call);
    const auto answer = call_json(context.client(), call);
    // The refusal of a later attempt says nothing about the steps of an earlier one.
    if (!answer && answer.error().was_in_doubt && options.recursive && !options.atomic) {
        context.say("some keys of " + options.key + " may have been removed before this error:");
        throw CommandFailure(describe(answer.error()), exit_in_doubt);
    }
    if (!answer) fail_to_remove(context, answer.error(), options);
    const std::string count =
        options.recursive ? count_text(number_in(*answer, "deleted"), "key") + " of " : "";
    print_change(context, *answer, "removed " + count + options.key);
}

}  // namespace

void add_remove_command(Command& app) {
    auto& command = app.add_command("rm", "Remove a key, or a tree of keys",
                                    {.group = HelpGroup::keys,
                                     .examples = "gavel rm app/motd\n"
                                                 "gavel rm -r app --dry-run\n"
                                                 "gavel rm -r app"});
    auto& options = command.runs(remove_keys);
    command.add_argument("KEY|TREE/", options.key, "Key to remove, or with -r a tree such as app/");
    auto* recursive = command.add_flag(
        "-r,--recursive", options.recursive,
        "Remove all keys under TREE/; without the slash, also the key of that name");
    command
        .add_flag("--atomic", options.atomic,
                  "Fail if the tree is too large to remove at one revision (10,000 keys)")
        ->needs(recursive);
    command
        .add_number("--if-revision", options.if_revision,
                    "Remove only if the key was last modified at this revision")
        ->excludes(recursive);
    command.add_flag("--dry-run", options.dry_run,
                     "List the keys that would be removed, and fail if the real run would");
    add_write_options(command, options.write);
}

}  // namespace gavel::cli
