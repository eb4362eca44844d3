#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/access/access_call.h"
#include "cli/arguments/completion.h"
#include "cli/arguments/help.h"
#include "cli/arguments/point_option.h"
#include "cli/client/api_call.h"
#include "cli/client/list_reader.h"
#include "cli/commands.h"
#include "cli/commands/guard.h"
#include "cli/commands/key_calls.h"
#include "cli/commands/prefix_log.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/output/value.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

std::string history_target(const std::string& key) {
    return "/v1/history?key=" + percent_encode(key);
}

std::string kind_of_change(JsonView change) {
    return change["expired"].is_true() ? "expire" : change["kind"].text();
}

void list_changes(const Context& context, const std::string& key,
                  std::optional<std::uint64_t> limit) {
    ListPrinter printer(context,
                        {column("REVISION", "revision"), Column{"CHANGE", kind_of_change},
                         column("VERSION", "version"), column("TIME", "time"),
                         duration_column("TTL", "ttl"), optional_column("IDENTITY", "identity"),
                         column("AUTHOR", "author"), column("REASON", "reason"), value_column()},
                        "revision");
    const auto read = [&](const std::string& target) {
        return read_list(context.client(), {target, "changes", limit},
                         [&printer](JsonView change) { printer.add(change); });
    };
    const auto count = context.prints_json() ? with_exact_values(history_target(key), read)
                                             : read(history_target(key));
    if (!count)
        throw CommandFailure(count.error(), {hint_if_tree_was_meant(context, count.error(), key)});
    printer.finish();
}

void erase_history(const Context& context, const std::string& key) {
    const auto answer = request(context, write_call("DELETE", history_target(key)));
    print_access_change(context, answer,
                        "erased the old values of " + key + " (" + text_of(answer, "erased") + ')');
}

struct HistoryOptions {
    std::string key{};
    bool all{};
    LogOptions log{};
    bool erases{};
};

void history(const Context& context, const HistoryOptions& options) {
    if (options.erases) return erase_history(context, options.key);
    const LogOptions& log = options.log;
    if (options.all || options.key.ends_with('/'))
        return print_prefix_log(context, options.key, log);
    if (log.since || log.until || !log.identity.empty() || log.shows_diff)
        throw UsageError{"--since, --until, --identity and --diff require a tree, such as app/"};
    list_changes(context, options.key, log.limit);
}

struct RollbackOptions {
    std::string target{};
    bool is_prefix = false;
    bool all = false;
    std::vector<std::string> except{};
    std::optional<std::string> to{};  // This and the next one are points.
    std::optional<std::string> if_as_at{};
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
    const std::uint64_t to = resolve_point(context, *options.to, options.target, is_prefix);
    nlohmann::json body = {{"to_revision", to}};
    if (options.all) {
        body["all"] = true;
    } else {
        body[is_prefix ? "prefix" : "key"] = options.target;
    }
    if (!options.except.empty()) body["except"] = options.except;
    if (options.if_as_at)
        body["if_as_at"] = resolve_point(context, *options.if_as_at, options.target, is_prefix);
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
            failure,
            {hint_if_version_was_given(context, failure, to, is_prefix ? "KEY" : options.target),
             is_prefix ? "" : hint_if_tree_was_meant(context, failure, options.target),
             hint_at_exceptions(failure)});
    }
    print_result(context, *answer, text_of(*answer, "revision"),
                 [&] { print_rollback(context, *answer, options); });
}

void add_history(Command& app) {
    auto& command = app.add_command(
        "history", "List the changes to a key or a tree, newest first",
        {.group = HelpGroup::keys,
         .examples = "gavel history app/db --limit 10\n"
                     "gavel history prod/ --since 12h --diff",
         .footer = "A POINT is a revision, a time such as '2027-01-08 22:00', an age such as 12h\n"
                   "or 2d, or the name of a tag."});
    auto& options = command.runs(history);
    LogOptions& log = options.log;
    auto* target =
        command.add_name("KEY|TREE/", options.key, "Key to inspect, or a tree such as prod/");
    const auto listing = {
        command.add_flag("--all", options.all, "List the changes to all keys")->excludes(target),
        add_point(command, "--since", log.since, "Show the changes to a tree after this point"),
        add_point(command, "--until", log.until, "Show the changes to a tree up to this point"),
        command.add_name("--identity", log.identity, "Show only this identity's changes to a tree"),
        command.add_flag("--diff", log.shows_diff, "Show how each value of a tree changed"),
        command.add_number("--limit", log.limit, "Show at most this many revisions", 1)};
    auto* erase =
        command.add_flag("--erase", options.erases,
                         "Permanently erase all values of the key except the current one");
    for (CLI::Option* option : listing) erase->excludes(option);
    command.require_given("KEY, TREE/ or --all",
                          [&options] { return !options.key.empty() || options.all; });
}

void add_rollback(Command& app) {
    auto& command =
        app.add_command("rollback", "Roll a key or a tree of keys back to an earlier revision",
                        {.group = HelpGroup::keys,
                         .examples = "gavel rollback app/db --to 6328759594012\n"
                                     "gavel rollback app/ --to 2h --dry-run"});
    auto& options = command.runs(rollback);
    auto* target =
        command.add_name("KEY|TREE/", options.target, "Key to roll back, or a tree such as app/");
    command.add_flag("--all", options.all, "Roll back every key of the cluster")->excludes(target);
    command.add_list("--except", options.except, "Leave this key or tree alone; may be repeated")
        ->type_name("KEY|TREE/");
    add_point(command, "--to", options.to, "Revision (not version), time or tag to roll back to")
        ->required();
    add_point(command, "--if-as-at", options.if_as_at,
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
    add_diff_command(app);
    add_rollback(app);
}

}  // namespace gavel::cli
