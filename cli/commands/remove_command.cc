#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/hex.h"
#include "cli/client/api_call.h"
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
    bool dry_run = false;
    std::optional<std::uint64_t> if_revision{};
    WriteOptions write{};
};

std::string tree_of(const std::string& name) { return name.ends_with('/') ? name : name + '/'; }

std::string tree_list_target(const std::string& name) {
    return "/v1/config?prefix=" + percent_encode(tree_of(name)) + "&keys_only=true";
}

[[noreturn]] void fail_to_remove(const Context& context, const Failure& failure,
                                 const RemoveOptions& options) {
    throw CommandFailure(naming_missing_key(failure, options.key),
                         {hint_if_tree_was_meant(context, failure, options.key)});
}

// Prints the keys that the caller may read, and returns how many they are. A removal in batches
// needs that list.
std::size_t print_doomed(const Context& context, const RemoveOptions& options, bool in_batches) {
    ListPrinter printer(context, {column("KEY", "key")}, "key");
    std::size_t count = 0;
    const auto add = [&](const nlohmann::json& items) {
        printer.add(items);
        count += items.size();
    };
    if (!options.recursive ||
        (!options.key.ends_with('/') && context.client().call({.target = key_target(options.key)})))
        add(nlohmann::json::array({nlohmann::json::object({{"key", options.key}})}));
    if (options.recursive) {
        const auto failure =
            fetch_pages(context.client(), tree_list_target(options.key), "items", add);
        if (failure && (in_batches || failure->code != "forbidden")) throw CommandFailure(*failure);
    }
    printer.finish();
    return count;
}

// The member gives the verdict, with the request of the real run.
void preview_removal(const Context& context, const RemoveOptions& options, Call call) {
    call.target += options.recursive ? "&dry_run=true" : "?dry_run=true";
    call.needs_key = false;
    const auto verdict = call_json(context.client(), call);
    if (!verdict && verdict.error().code != "too-much-at-once")
        fail_to_remove(context, verdict.error(), options);
    const std::size_t listed = print_doomed(context, options, !verdict);
    const std::size_t count = verdict ? verdict->value("deleted", std::size_t{1}) : listed;
    context.say("dry run: would remove " + count_text(count, "key") +
                (verdict ? "" : " in batches"));
}

constexpr std::size_t page_keys = 1'000;        // As many as a list has at most.
constexpr std::size_t transaction_parts = 128;  // As many as a transaction takes.

// A tree goes at one revision. One that is too large for that goes piece by piece, until what is
// left is not.
class RemoveTree {
public:
    RemoveTree(const Context& context, const RemoveOptions& options)
        : context_(context), options_(options) {}

    void run(const Call& call) {
        for (bool told = false;; told = true) {
            auto answer = call_json(context_.client(), call);
            if (answer) return print(*std::move(answer));
            if (answer.error().code != "too-much-at-once") fail(answer.error());
            if (!told)
                context_.say("too many keys to remove in one revision; removing them in batches");
            remove_page(answer.error());
        }
    }

private:
    // The first that a transaction can name. The others go with the rest of the tree.
    std::vector<std::string> next_names() {
        const std::string list =
            tree_list_target(options_.key) + "&limit=" + std::to_string(page_keys);
        std::vector<std::string> names;
        for (std::string target = list;;) {
            const auto page = call_json(context_.client(), {.target = target});
            if (!page) fail(page.error());
            for (const auto& item : array_in(*page, "items")) {
                if (!is_consul_only_name(text_of(item, "key")))
                    names.push_back(text_of(item, "key"));
            }
            const std::string cursor = text_of(*page, "next_cursor");
            if (!names.empty() || cursor.empty()) return names;
            target = list + "&cursor=" + percent_encode(cursor);
        }
    }

    // `refusal`: why they cannot go at once.
    void remove_page(const Failure& refusal) {
        const auto names = next_names();
        if (names.empty()) fail(refusal);
        auto operations = nlohmann::json::array();
        for (const auto& name : names) {
            operations.push_back({{"delete", {{"key", name}}}});
            if (operations.size() < transaction_parts && &name != &names.back()) continue;
            transact(operations);
            operations.clear();
        }
    }

    void transact(const nlohmann::json& operations) {
        Call call =
            write_call("POST", "/v1/transactions", nlohmann::json{{"then", operations}}.dump());
        apply_write_options(call, options_.write, context_);
        const auto answer = call_json(context_.client(), call);
        if (!answer) fail(answer.error());
        for (const auto& each : array_in(*answer, "results")) {
            removed_ += object_in(each, "delete").value("deleted", 0U);
        }
    }

    void print(nlohmann::json answer) const {
        const auto count = answer.value("deleted", std::uint64_t{0}) + removed_;
        answer["deleted"] = count;
        print_change(context_, answer, "removed " + count_of(count));
    }

    [[noreturn]] void fail(const Failure& failure) const {
        if (removed_ == 0) fail_to_remove(context_, failure, options_);
        context_.say("removed " + count_of(removed_) + " before this error:");
        throw CommandFailure(describe(failure), exit_in_doubt);
    }

    std::string count_of(std::uint64_t count) const {
        return count_text(count, "key") + " of " + options_.key;
    }

    const Context& context_;
    const RemoveOptions& options_;
    std::uint64_t removed_ = 0;  // Before what is left could go at once.
};

void remove_keys(const Context& context, const RemoveOptions& options) {
    if (options.key.ends_with('/') && !options.key.starts_with('/') && !options.recursive)
        throw CommandFailure("'" + options.key +
                             "' names a tree of keys; pass -r to remove them all");
    Call call = write_call("DELETE", key_target(options.key));
    if (options.recursive) call.target += "?recursive=true";
    if (options.if_revision)
        call.headers.emplace_back("If-Match", '"' + std::to_string(*options.if_revision) + '"');
    apply_write_options(call, options.write, context);
    if (options.dry_run) return preview_removal(context, options, call);
    if (options.recursive) return RemoveTree(context, options).run(call);
    const auto answer = call_json(context.client(), call);
    if (!answer) fail_to_remove(context, answer.error(), options);
    print_change(context, *answer, "removed " + options.key);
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
        .add_number("--if-revision", options.if_revision,
                    "Remove only if the key was last modified at this revision")
        ->excludes(recursive);
    command.add_flag("--dry-run", options.dry_run,
                     "List the keys that would be removed, and fail if the real run would");
    add_write_options(command, options.write);
}

}  // namespace gavel::cli
