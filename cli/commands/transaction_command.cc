#include <nlohmann/json.hpp>

#include "cli/commands.h"
#include "cli/commands/guard.h"
#include "cli/commands/key_calls.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/files.h"
#include "cli/output/render.h"
#include "cli/output/value.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

struct TransactionOptions {
    std::string file{};
    WriteOptions write{};
};

// What an operation did, for a person.
std::string result_of(const std::string& operation, const nlohmann::json& result) {
    if (operation == "put") return "version " + text_of(result, "version");
    if (operation == "delete") return text_of(result, "deleted") + " deleted";
    if (text_of(result, "exists") != "true") return "no such key";
    // A view would sort the members of a stored object.
    if (result.contains("value") && result["value"].is_binary())
        return printable_start(text_of(result, "value"), value_columns_in_line);
    if (result.contains("value"))
        return value_cell(JsonDocument::of(result).root(), value_columns_in_line);
    return "revision " + text_of(result, "revision") + ", since overwritten";
}

void print_table(const Context& context, const nlohmann::json& answer, bool succeeded) {
    context.out << (succeeded ? "then" : "else") << " at revision " << text_of(answer, "revision");
    if (!succeeded) context.out << ", because if[" << text_of(answer, "failed") << "] is false";
    context.out << '\n';
    Table table({"OPERATION", "KEY", "RESULT"});
    const auto results = array_in(answer, "results");
    for (const auto& each : results) {
        for (const auto& [operation, result] : each.items()) {
            table.add({operation, text_of(result, "key"), result_of(operation, result)});
        }
    }
    if (!results.empty()) table.print(context);
}

int transact(const Context& context, const TransactionOptions& options) {
    Call call = write_call("POST", std::string("/v1/transactions?") + exact_values);
    apply_write_options(call, options.write, context);
    call.body = read_saved_json(options.file);
    auto answer = request(context, call);
    if (answer.contains("results")) {
        for (auto& result : answer["results"]) {
            if (result.contains("get")) add_readable_value(result["get"]);
        }
    }

    const bool succeeded = text_of(answer, "succeeded") == "true";
    print_result(context, answer, text_of(answer, "revision"),
                 [&] { print_table(context, answer, succeeded); });
    return succeeded ? exit_success : exit_else;
}

}  // namespace

void add_transaction_command(Command& app) {
    auto& command = app.add_command(
        "txn", "Run an atomic transaction of conditions, reads and writes",
        {.group = HelpGroup::keys,
         .examples = "gavel txn transaction.json",
         .manual = "If all conditions in \"if\" are true, the operations in \"then\" run; "
                   "otherwise those in \"else\" run. The operations are applied atomically at one "
                   "revision. The exit code is 0 for \"then\" and 1 for \"else\"."});
    auto& options = command.runs(transact);
    command.add_argument(
        "FILE", options.file,
        "JSON file in the format of POST /v1/transactions, or '-' for standard input");
    add_write_options(command, options.write);
}

}  // namespace gavel::cli
