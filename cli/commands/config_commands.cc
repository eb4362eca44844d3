#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>

#include "base/hex.h"
#include "base/value_syntax.h"
#include "cli/arguments/help.h"
#include "cli/arguments/point_option.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/commands/guard.h"
#include "cli/commands/key_calls.h"
#include "cli/common/content_type.h"
#include "cli/common/duration.h"
#include "cli/exit_code.h"
#include "cli/files/input.h"
#include "cli/output/render.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

struct GetOptions {
    std::string key{};
    bool stale = false;
    std::optional<std::uint64_t> min_revision{};
    std::optional<std::string> point{};
};

[[noreturn]] void fail_to_get(const Context& context, const Failure& failure,
                              const std::string& key, std::optional<std::uint64_t> revision) {
    Failure named = naming_missing_key(failure, key);
    if (revision && failure.code == "key-not-found")
        named.detail += " at revision " + std::to_string(*revision);
    if (failure.code == "bad-name" && key.ends_with('/') && !key.starts_with('/')) {
        throw CommandFailure(named, {"to list the keys with this prefix, run: " +
                                     suggested_command(context, {"ls", key})});
    }
    throw CommandFailure(named, {hint_if_version_was_given(context, failure, revision, key)});
}

void get(const Context& context, const GetOptions& options) {
    std::string query = context.prints_json() ? "&meta=true" : "";
    const auto revision = resolve_point_if_given(context, options.point, options.key, false);
    if (options.stale) query += "&consistency=stale";
    if (options.min_revision) query += "&min_revision=" + std::to_string(*options.min_revision);
    if (revision) query += "&revision=" + std::to_string(*revision);
    if (!query.empty()) query.front() = '?';

    const Call call{.target = key_target(options.key) + query};
    if (context.prints_json()) {
        auto view = get_with_exact_values(context.client(), call.target);
        if (!view) fail_to_get(context, view.error(), options.key, revision);
        add_readable_value(*view);
        return print_json(context, *view);
    }
    const auto answer = context.client().call(call);
    if (!answer) fail_to_get(context, answer.error(), options.key, revision);
    print_bytes(context, answer->body);
}

struct PutOptions {
    std::string key{};
    std::optional<std::string> value{};
    std::string file{};
    std::string content_type{};
    std::string session{};
    std::optional<std::chrono::milliseconds> ttl{};
    std::optional<std::uint64_t> if_revision{};
    bool if_absent = false;
    WriteOptions write{};
};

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

bool is_piped(const PutOptions& options) {
    if (options.value) return *options.value == "-";
    std::error_code ignored;
    return options.file.empty() || options.file == "-" ||
           std::filesystem::is_fifo(options.file, ignored);
}

std::string content_type_of(const PutOptions& options, const std::string& value) {
    if (!options.content_type.empty()) return options.content_type;
    const std::string_view by_name = type_of_syntax(syntax_of_name(options.file));
    return by_name.empty() ? default_content_type(value) : std::string(by_name);
}

void put(const Context& context, const PutOptions& options) {
    const std::string value =
        options.value.value_or("-") != "-" ? *options.value : read_input(options.file);
    if (options.value) warn_if_file_was_meant(context, *options.value);
    // A command that fails at the start of a pipeline leaves it empty.
    if (value.empty() && is_piped(options)) {
        throw CommandFailure(
            "the input is empty, so nothing was written; to store an empty value, run: " +
            suggested_command(context, {"put", options.key, ""}));
    }
    Call call = write_call("PUT", key_target(options.key), value, content_type_of(options, value));
    call.headers.emplace_back(keep_type_header, options.content_type.empty() ? "true" : "false");
    if (!options.session.empty()) call.target += "?session=" + percent_encode(options.session);
    if (options.ttl) call.target += "?ttl=" + format_duration(*options.ttl);
    if (options.if_revision || options.if_absent)
        add_condition(call, options.if_revision.value_or(0));
    apply_write_options(call, options.write, context);
    // From format level 9, the cluster refuses this itself.
    if (!options.session.empty() && !options.if_revision && !options.if_absent) {
        const auto existing = context.client().call({.target = key_target(options.key)});
        if (!existing && existing.error().is_outage()) throw CommandFailure(existing.error());
        if (existing && existing->header("gavel-session").empty()) {
            throw CommandFailure("key-not-ephemeral: " + options.key +
                                     " is an ordinary key, and would be deleted with the session; "
                                     "remove it first, or pass --if-revision",
                                 exit_conflict);
        }
    }
    print_put(context, request(context, call), options.key);
}

struct ListOptions {
    std::string prefix{};
    std::optional<std::string> point{};
};

void list(const Context& context, const ListOptions& options) {
    const std::string& prefix = options.prefix;
    const auto revision = resolve_point_if_given(context, options.point, prefix, true);
    // Values are left out where nobody would see them.
    const bool keys_only = context.format == Format::value;
    std::string target = "/v1/config?prefix=" + percent_encode(prefix);
    if (keys_only) target += "&keys_only=true";
    if (revision) target += "&revision=" + std::to_string(*revision);
    if (context.prints_json()) target += std::string("&") + exact_values;
    const std::uint64_t count =
        print_pages(context, {target, "items"},
                    {column("KEY", "key"), value_column(), column("REVISION", "revision"),
                     column("VERSION", "version"), column("MODIFIED", "modified_at"),
                     duration_column("TTL", "ttl"), duration_column("EXPIRES IN", "expires_in"),
                     optional_column("IDENTITY", "identity"), column("AUTHOR", "author")},
                    "key");
    if (count == 0 && prefix.find_first_of("*?") != std::string::npos)
        context.say("no keys start with '" + prefix +
                    "': the prefix is literal and has no wildcards");
}

void add_get(Command& app) {
    auto& command = app.add_command("get", "Print the value of a key",
                                    {.group = HelpGroup::keys,
                                     .examples = "gavel get app/motd\n"
                                                 "gavel get app/motd -o json"});
    auto& options = command.runs(get);
    command.add_argument("KEY", options.key, "Key to read");
    command.add_flag(
        "--stale", options.stale,
        "Read from one member's local state, which works without a leader but may be out of date");
    command.add_number("--min-revision", options.min_revision,
                       "Wait until the member has applied this revision");
    add_point(command, "--revision", options.point,
              "Read the value as of this revision, time or tag");
}

void add_put(Command& app) {
    auto& command = app.add_command(
        "put", "Set the value of a key",
        {.group = HelpGroup::keys,
         .examples = "gavel put app/motd 'Hello'\n"
                     "gavel put app/db --file db.json --reason 'Raise the pool size'\n"
                     "gavel put app/owner web-1 --if-absent\n"
                     "gavel put app/maintenance on --ttl 2h"});
    auto& options = command.runs(put);
    command.add_argument("KEY", options.key, "Key to write");
    auto* value = command.add_option("VALUE", options.value,
                                     "New value; read from standard input if omitted or '-'");
    command.add_file("--file", options.file, "Read the value from this file")->excludes(value);
    command
        .add_option(
            "--content-type", options.content_type,
            "Content type of the value (default: the key's present type; detected for a new key)")
        ->check(check_printable);
    auto* revision = command.add_number(
        "--if-revision", options.if_revision,
        "Write only if the key was last modified at this revision; 0 means absent");
    command.add_flag("--if-absent", options.if_absent, "Write only if the key does not exist")
        ->excludes(revision);
    auto* session =
        command.add_name("--session", options.session,
                         "Make the key ephemeral: it is deleted when this session ends");
    command
        .add_duration("--ttl", options.ttl,
                      "Delete the key after this time; a put without --ttl makes it permanent",
                      std::chrono::seconds{1}, std::chrono::days{366})
        ->excludes(session);
    add_write_options(command, options.write);
}

}  // namespace

void add_config_commands(Command& app) {
    add_get(app);
    add_put(app);
    add_remove_command(app);

    auto& command = app.add_command("ls", "List the keys that start with a prefix",
                                    {.group = HelpGroup::keys,
                                     .examples = "gavel ls app/\n"
                                                 "gavel ls app/ -o value"});
    auto& options = command.runs(list);
    command.add_option("PREFIX", options.prefix,
                       "Literal prefix, without wildcards (default: all keys)");
    add_point(command, "--revision", options.point,
              "List the keys as of this revision, time or tag");
}

}  // namespace gavel::cli
