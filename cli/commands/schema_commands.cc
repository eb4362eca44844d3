#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "base/hex.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/schema_bundle.h"
#include "cli/output/render.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

struct SchemaOptions {
    std::string prefix{};
    std::string file{};
    bool force = false;
};

std::string schema_target(const std::string& prefix) {
    return "/v1/schemas/" + percent_encode(prefix);
}

void list_schemas(const Context& context) {
    const auto answer = request(context, {.target = "/v1/schemas"});
    print_list(context, array_in(answer, "schemas"),
               {column("PREFIX", "prefix"), column("REVISION", "revision"),
                column("BYTES", "bytes"), column("SET", "set_at")},
               "prefix");
}

void get_schema(const Context& context, const std::string& prefix) {
    const Call call{.target = schema_target(prefix)};
    if (context.prints_json()) return print_json(context, request(context, call));
    print_bytes(context, require(context.client().call(call)).body);
}

void warn_of_unenforced(const Context& context, const nlohmann::json& response) {
    if (context.prints_json()) return;
    for (const std::string& part : texts_in(response, "not_enforced"))
        context.say("not enforced: " + printable(part), Tone::warning);
}

void set_schema(const Context& context, const SchemaOptions& options) {
    BundledSchema schema = read_bundled_schema(options.file);
    for (const std::string& file : schema.embedded_files)
        context.say("embedding " + printable(file));
    const Call call =
        write_call("PUT", schema_target(options.prefix) + (options.force ? "?force=true" : ""),
                   std::move(schema.text), "application/schema+json");
    const auto response = request(context, call);
    print_change(context, response, "set the schema of " + options.prefix);
    warn_of_unenforced(context, response);
}

void remove_schema(const Context& context, const std::string& prefix) {
    const Call call = write_call("DELETE", schema_target(prefix));
    print_change(context, request(context, call), "removed the schema of " + prefix);
}

// One line for each reason, under the key.
nlohmann::json reasons_of(const nlohmann::json& answer) {
    auto reasons = nlohmann::json::array();
    for (const auto& conflict : array_in(answer, "conflicts")) {
        for (auto reason : array_in(conflict, "violations")) {
            reason["key"] = text_of(conflict, "key");
            reasons.push_back(std::move(reason));
        }
    }
    return reasons;
}

// Of a schema from a file, or of the one that is set.
int check_schema(const Context& context, const SchemaOptions& options) {
    const Call read{.target = schema_target(options.prefix)};
    const std::string schema = options.file.empty() ? require(context.client().call(read)).body
                                                    : read_bundled_schema(options.file).text;
    const auto answer = request(context, {.method = "PUT",
                                          .target = schema_target(options.prefix) + "?check=true",
                                          .body = schema,
                                          .content_type = "application/schema+json"});
    if (!options.file.empty() && text_of(answer, "keys_checked") == "0" &&
        !context.client().call(read)) {
        throw CommandFailure(
            "nothing to check: there is no key or schema for the prefix '" + options.prefix + "'",
            exit_not_found);
    }
    const auto reasons = reasons_of(answer);
    if (context.prints_json()) {
        print_json(context, answer);
    } else if (context.format == Format::value) {
        print_list(context, array_in(answer, "conflicts"), {}, "key");
    } else if (!reasons.empty()) {
        print_list(context, reasons,
                   {column("KEY", "key"), column("AT", "pointer"), column("REASON", "reason")},
                   "key");
    }
    warn_of_unenforced(context, answer);
    const bool is_complete = answer.value("complete", true);
    if (!is_complete) context.say("the check is incomplete: not all keys were checked");
    if (context.format == Format::table && reasons.empty()) {
        context.out << text_of(answer, "keys_checked") << " keys match the schema\n";
    }
    return reasons.empty() && is_complete ? exit_success : exit_error;
}

void add_schema_prefix(Command& command, std::string& prefix) {
    command.add_argument("PREFIX", prefix, "Key prefix that the schema applies to");
}

}  // namespace

void add_schema_commands(Command& app) {
    auto& group = app.add_command("schema", "Manage JSON Schemas that validate values",
                                  {.group = HelpGroup::data,
                                   .examples = "gavel schema check app/ schema.json\n"
                                               "gavel schema set app/ schema.json"});
    group.add_command("ls", "List the schemas").runs(list_schemas);

    auto& get = group.add_command("get", "Print a schema");
    add_schema_prefix(get, get.runs(get_schema));

    auto& set = group.add_command(
        "set", "Set a schema",
        {.footer = "Local files that the schema refers to are embedded. Nothing is fetched."});
    auto& setting = set.runs(set_schema);
    add_schema_prefix(set, setting.prefix);
    set.add_argument("FILE", setting.file, "JSON Schema file, or '-' for standard input");
    set.add_flag("--force", setting.force, "Set the schema even if existing values violate it");

    auto& rm = group.add_command("rm", "Remove a schema");
    add_schema_prefix(rm, rm.runs(remove_schema));

    auto& check = group.add_command("check", "List the values that violate a schema");
    auto& checking = check.runs(check_schema);
    add_schema_prefix(check, checking.prefix);
    check.add_option("FILE", checking.file,
                     "JSON Schema file, or '-' for standard input (default: the current schema)");
}

}  // namespace gavel::cli
