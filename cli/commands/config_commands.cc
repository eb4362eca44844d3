#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/hex.h"
#include "cli/arguments/author.h"
#include "cli/arguments/hints.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/commands/guard.h"
#include "cli/common/complaint.h"
#include "cli/common/consul_names.h"
#include "cli/common/content_type.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/input.h"
#include "cli/output/render.h"

namespace gavel::cli {

namespace {

struct GetOptions {
    std::string key{};
    bool stale = false;
    std::optional<std::uint64_t> min_revision{};
    std::optional<std::uint64_t> revision{};
};

std::string key_target(const std::string& key) { return "/v1/config/" + percent_encode(key); }

// Scripts read many keys, so the message names the one that is missing.
Failure naming_missing_key(Failure failure, const std::string& key) {
    if (failure.code == "key-not-found") failure.detail = "key '" + key + "' does not exist";
    return failure;
}

bool is_prefix_given_as_key(const Failure& failure, const std::string& key) {
    return failure.code == "bad-name" && key.ends_with('/') && !key.starts_with('/');
}

int fail_to_get(const Context& context, const Failure& failure, const GetOptions& options) {
    Failure named = naming_missing_key(failure, options.key);
    if (options.revision && failure.code == "key-not-found")
        named.detail += " at revision " + std::to_string(*options.revision);
    const int code = context.fail(named);
    if (is_prefix_given_as_key(failure, options.key)) {
        context.say("to list the keys with this prefix, run: " +
                    suggested_command(context, {"ls", options.key}));
    }
    hint_if_version_was_given(context, failure, options.revision, options.key);
    return code;
}

int get(const Context& context, const GetOptions& options) {
    Client client(context.endpoints);
    const bool bytes = context.format == Format::table || context.format == Format::value;
    std::string query = bytes ? "" : "&meta=true";
    if (options.stale) query += "&consistency=stale";
    if (options.min_revision) query += "&min_revision=" + std::to_string(*options.min_revision);
    if (options.revision) query += "&revision=" + std::to_string(*options.revision);
    if (!query.empty()) query.front() = '?';

    const Call call{.target = key_target(options.key) + query};
    if (!bytes) {
        const auto view = call_json(client, call);
        if (!view) return fail_to_get(context, view.error(), options);
        print_json(context, *view);
        return exit_success;
    }
    const auto answer = client.call(call);
    if (!answer) return fail_to_get(context, answer.error(), options);
    context.out << answer->body;
    // The bytes as they are for a program; a person's prompt gets a line of its own.
    if (context.out_is_terminal && !answer->body.ends_with('\n')) context.out << '\n';
    context.out.flush();
    return exit_success;
}

struct PutOptions {
    std::string key{};
    std::optional<std::string> value{};
    std::string file{};
    std::string content_type{};
    std::string session{};
    std::optional<std::uint64_t> if_revision{};
    bool if_absent = false;
    GuardOptions guard{};
    Note note{};
};

void add_conditions(Call& call, const std::optional<std::uint64_t>& if_revision, bool if_absent) {
    if (if_revision) {
        call.headers.emplace_back("If-Match", "\"" + std::to_string(*if_revision) + "\"");
    }
    if (if_absent) call.headers.emplace_back("If-None-Match", "*");
}

// The value from the command line, a file, or standard input; none, and the complaint, when it
// cannot be read.
std::optional<std::string> read_value(const PutOptions& options, Complaint& complaint) {
    if (options.value && *options.value != "-") return options.value;
    return read_input(options.file, complaint);
}

int print_change(const Context& context, const nlohmann::json& answer, const std::string& what) {
    if (context.format == Format::json || context.format == Format::jsonl) {
        print_json(context, answer);
    } else if (context.format == Format::value) {
        context.out << text_of(answer, "revision") << std::endl;
    } else {
        context.out << what << std::endl;
    }
    return exit_success;
}

// Other tools read "@FILE" from a file. Here it is an ordinary value, such as "@daily".
void warn_if_file_was_meant(const Context& context, const std::string& value) {
    if (!value.starts_with('@') || value.size() == 1) return;
    std::error_code ignored;
    if (!context.out_is_terminal && !std::filesystem::exists(value.substr(1), ignored)) return;
    context.say(
        "the value starts with '@' and is stored as given; to store the contents of a file, use "
        "--file FILE",
        Tone::warning);
}

int put(const Context& context, const PutOptions& options) {
    Complaint complaint;
    const auto value = read_value(options, complaint);
    if (!value) {
        return context.fail(complaint.text);
    }
    if (options.value) warn_if_file_was_meant(context, *options.value);
    if (value->empty() && !options.value && options.file.empty()) {
        context.say("no value was given and standard input is empty; storing an empty value",
                    Tone::warning);
    }
    Client client(context.endpoints);
    Call call{.method = "PUT",
              .target = key_target(options.key),
              .body = *value,
              .content_type = options.content_type.empty() ? default_content_type(*value)
                                                           : options.content_type,
              .needs_key = true};
    if (!options.session.empty()) call.target += "?session=" + percent_encode(options.session);
    add_conditions(call, options.if_revision, options.if_absent);
    if (const auto refused = add_guard(call, options.guard, context)) return *refused;
    add_note(call, context, options.note);
    const auto answer = call_json(client, call);
    if (!answer) return context.fail(answer.error());
    return print_change(context, *answer,
                        "put " + options.key + ": revision " + text_of(*answer, "revision") +
                            ", version " + text_of(*answer, "version"));
}

struct RemoveOptions {
    std::string key{};
    bool recursive = false;
    bool dry_run = false;
    std::optional<std::uint64_t> if_revision{};
    GuardOptions guard{};
    Note note{};
};

// A trailing slash stays an error: otherwise `rm -r "app/$UNSET"` would remove everything in app/.
int fail_to_remove(const Context& context, const Failure& failure, const std::string& key) {
    const int code = context.fail(naming_missing_key(failure, key));
    if (is_prefix_given_as_key(failure, key)) {
        const std::string parent = key.substr(0, key.find_last_not_of('/') + 1);
        std::vector<std::string> preview{"rm", "-r", parent, "--dry-run"};
        if (parent.starts_with('-')) preview = {"rm", "-r", "--dry-run", "--", parent};
        context.say("without the slash, rm -r removes the key '" + parent +
                    "' as well as all keys that start with '" + parent +
                    "/'; to preview that, run: " + suggested_command(context, preview));
    }
    return code;
}

int preview_removal(const Context& context, const RemoveOptions& options) {
    Client client(context.endpoints);
    const auto own = client.call({.target = key_target(options.key)});
    if (!own && !(options.recursive && own.error().code == "key-not-found"))
        return fail_to_remove(context, own.error(), options.key);
    ListPrinter printer(context, {column("KEY", "key")}, "key");
    std::size_t count = 0;
    const auto add = [&](const nlohmann::json& items) {
        printer.add(items);
        count += items.size();
    };
    if (own) add(nlohmann::json::array({nlohmann::json::object({{"key", options.key}})}));
    if (options.recursive) {
        const std::string target =
            "/v1/config?prefix=" + percent_encode(options.key + "/") + "&keys_only=true";
        if (const auto failure = fetch_pages(client, target, "items", add))
            return context.fail(*failure);
    }
    printer.finish();
    const auto& credentials = context.endpoints.front().credentials;
    const bool is_partial = credentials && credentials->saw_partial_response;
    context.say(std::string("dry run: would remove ") + (is_partial ? "at least " : "") +
                count_text(count, "key"));
    return exit_success;
}

int remove(const Context& context, const RemoveOptions& options) {
    Client client(context.endpoints);
    Call call{.method = "DELETE", .target = key_target(options.key), .needs_key = true};
    add_conditions(call, options.if_revision, false);
    if (const auto refused = add_guard(call, options.guard, context)) return *refused;
    add_note(call, context, options.note);
    const auto answer = call_json(client, call);
    if (!answer) return fail_to_remove(context, answer.error(), options.key);
    return print_change(context, *answer,
                        "removed " + options.key + ": revision " + text_of(*answer, "revision"));
}

constexpr std::size_t page_keys = 1'000;        // As many as a list has at most.
constexpr std::size_t transaction_parts = 128;  // As many as a transaction takes.

// A tree goes at one revision. One that is too large for that goes piece by piece, until what is
// left is not.
class RemoveTree {
public:
    RemoveTree(const Context& context, const RemoveOptions& options)
        : context_(context), options_(options), client_(context.endpoints) {}

    int run() {
        Call call{.method = "DELETE",
                  .target = key_target(options_.key) + "?recursive=true",
                  .needs_key = true};
        if (const auto refused = add_guard(call, options_.guard, context_)) return *refused;
        add_note(call, context_, options_.note);
        for (bool told = false;; told = true) {
            auto answer = call_json(client_, call);
            if (answer) return print(*std::move(answer));
            if (answer.error().code != "too-much-at-once") return fail(answer.error());
            if (!told)
                context_.say("too many keys to remove in one revision; removing them in batches");
            if (const auto failure = remove_page(answer.error())) return fail(*failure);
        }
    }

private:
    // The first that a transaction can name. The others go with the rest of the tree.
    Result<std::vector<std::string>, Failure> next_names() {
        const std::string list = "/v1/config?prefix=" + percent_encode(options_.key + "/") +
                                 "&keys_only=true&limit=" + std::to_string(page_keys);
        std::vector<std::string> names;
        for (std::string target = list;;) {
            const auto page = call_json(client_, {.target = target});
            if (!page) return page.error();
            for (const auto& item : page->value("items", nlohmann::json::array())) {
                if (!is_consul_only_name(text_of(item, "key")))
                    names.push_back(text_of(item, "key"));
            }
            const std::string cursor = text_of(*page, "next_cursor");
            if (!names.empty() || cursor.empty()) return names;
            target = list + "&cursor=" + percent_encode(cursor);
        }
    }

    // `refusal`: why they cannot go at once.
    std::optional<Failure> remove_page(const Failure& refusal) {
        const auto names = next_names();
        if (!names) return names.error();
        if (names->empty()) return refusal;
        auto operations = nlohmann::json::array();
        for (const auto& name : *names) {
            operations.push_back({{"delete", {{"key", name}}}});
            if (operations.size() < transaction_parts) continue;
            if (auto failure = transact(std::exchange(operations, nlohmann::json::array()))) {
                return failure;
            }
        }
        return operations.empty() ? std::nullopt : transact(operations);
    }

    std::optional<Failure> transact(const nlohmann::json& operations) {
        Call call{.method = "POST",
                  .target = "/v1/transactions",
                  .body = nlohmann::json{{"then", operations}}.dump(),
                  .needs_key = true};
        add_guard(call, options_.guard, context_);
        add_note(call, context_, options_.note);
        const auto answer = call_json(client_, call);
        if (!answer) return answer.error();
        for (const auto& each : answer->value("results", nlohmann::json::array())) {
            removed_ += each.value("delete", nlohmann::json::object()).value("deleted", 0U);
        }
        return std::nullopt;
    }

    int print(nlohmann::json answer) const {
        const auto count = answer.value("deleted", std::uint64_t{0}) + removed_;
        answer["deleted"] = count;
        return print_change(
            context_, answer,
            "removed " + count_of(count) + ": revision " + text_of(answer, "revision"));
    }

    int fail(const Failure& failure) const {
        if (removed_ == 0) return fail_to_remove(context_, failure, options_.key);
        context_.say("removed " + count_of(removed_) + " before this error:");
        return context_.fail(describe(failure), exit_in_doubt);
    }

    std::string count_of(std::uint64_t count) const {
        return count_text(count, "key") + " of " + options_.key;
    }

    const Context& context_;
    const RemoveOptions& options_;
    Client client_;
    std::uint64_t removed_ = 0;  // Before what is left could go at once.
};

// Why a prefix that matches nothing may be a mistake. Empty if it looks intended.
std::string prefix_mistake(const std::string& prefix) {
    if (prefix.starts_with('/')) return "key names have no leading slash";
    if (prefix.find_first_of("*?") != std::string::npos)
        return "the prefix is literal and has no wildcards";
    return {};
}

int list(const Context& context, const std::string& prefix, std::optional<std::uint64_t> revision) {
    Client client(context.endpoints);
    // Values are left out where nobody would see them.
    const bool keys_only = context.format == Format::value;
    std::string target = "/v1/config?prefix=" + percent_encode(prefix);
    if (keys_only) target += "&keys_only=true";
    if (revision) target += "&revision=" + std::to_string(*revision);
    const Column value{"VALUE", [](const nlohmann::json& item) {
                           return value_cell(item, value_columns_in_table);
                       }};
    ListPrinter printer(
        context,
        {column("KEY", "key"), value, column("REVISION", "revision"), column("VERSION", "version"),
         column("MODIFIED", "modified_at"), column("AUTHOR", "author")},
        "key");
    bool is_empty = true;
    const auto failure = fetch_pages(client, target, "items", [&](const nlohmann::json& items) {
        printer.add(items);
        is_empty = is_empty && items.empty();
    });
    if (failure) return context.fail(*failure);
    printer.finish();
    if (const std::string mistake = prefix_mistake(prefix); is_empty && !mistake.empty())
        context.say("no keys start with '" + prefix + "': " + mistake);
    return exit_success;
}

void add_get(CLI::App& app, Action& action) {
    auto options = std::make_shared<GetOptions>();
    auto* command = app.add_subcommand("get", "Print the value of a key");
    command->add_option("KEY", options->key, "Key to read")->required();
    command->add_flag(
        "--stale", options->stale,
        "Read from one member's local state, which works without a leader but may be out of date");
    add_number(*command, "--min-revision", options->min_revision,
               "Wait until the member has applied this revision");
    add_number(*command, "--revision", options->revision, "Read the value as of this revision");
    command->callback([&action, options] {
        action = [options](Context& context) { return get(context, *options); };
    });
}

void add_put(CLI::App& app, Action& action) {
    auto options = std::make_shared<PutOptions>();
    auto* command = app.add_subcommand("put", "Set the value of a key");
    command->add_option("KEY", options->key, "Key to write")->required();
    auto* value = command->add_option("VALUE", options->value,
                                      "New value; read from standard input if omitted or '-'");
    add_name(*command, "--file", options->file, "Read the value from this file")
        ->type_name("FILE")
        ->excludes(value);
    command
        ->add_option("--content-type", options->content_type,
                     "Content type of the value (default: detected as JSON, text or binary)")
        ->check([](const std::string& text) {
            return text == printable(text) ? std::string() : "must not contain control characters";
        });
    auto* revision = add_number(*command, "--if-revision", options->if_revision,
                                "Write only if the key was last modified at this revision");
    command->add_flag("--if-absent", options->if_absent, "Write only if the key does not exist")
        ->excludes(revision);
    add_name(*command, "--session", options->session,
             "Make the key ephemeral: it is deleted when this session ends");
    add_guard_options(*command, options->guard);
    add_note_options(*command, options->note);
    command->callback([&action, options] {
        action = [options](Context& context) { return put(context, *options); };
    });
}

void add_remove(CLI::App& app, Action& action) {
    auto options = std::make_shared<RemoveOptions>();
    auto* command = app.add_subcommand("rm", "Remove a key");
    command->add_option("KEY", options->key, "Key to remove")->required();
    auto* recursive = command->add_flag("-r,--recursive", options->recursive,
                                        "Remove KEY and all keys that start with KEY/");
    add_number(*command, "--if-revision", options->if_revision,
               "Remove only if the key was last modified at this revision")
        ->excludes(recursive);
    command->add_flag("--dry-run", options->dry_run,
                      "List the keys that would be removed; conditions are not checked");
    add_guard_options(*command, options->guard);
    add_note_options(*command, options->note);
    command->callback([&action, options] {
        action = [options](Context& context) {
            if (options->dry_run) return preview_removal(context, *options);
            return options->recursive ? RemoveTree(context, *options).run()
                                      : remove(context, *options);
        };
    });
}

}  // namespace

void add_config_commands(CLI::App& app, Action& action) {
    add_get(app, action);
    add_put(app, action);
    add_remove(app, action);

    struct ListOptions {
        std::string prefix{};
        std::optional<std::uint64_t> revision{};
    };
    auto options = std::make_shared<ListOptions>();
    auto* command = app.add_subcommand("ls", "List the keys that start with a prefix");
    command->add_option("PREFIX", options->prefix,
                        "Literal prefix, without wildcards (default: all keys)");
    add_number(*command, "--revision", options->revision, "List the keys as of this revision");
    command->callback([&action, options] {
        action = [options](Context& context) {
            return list(context, options->prefix, options->revision);
        };
    });
}

}  // namespace gavel::cli
