#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "cli/client/client.h"
#include "cli/command_failure.h"
#include "cli/context.h"
#include "cli/exit_code.h"

// The runner does what all commands share: it sends their requests, prints their results in the
// chosen format, and turns their failures into a message and an exit code.
namespace gavel::cli {

// Throwing this ends the command with exit_usage, and with a message in the plain tone.
struct UsageError {
    std::string message{};
};

// Runs a command, reports what it throws, and returns the exit code.
int run_action(const Context& context, const std::function<int(const Context&)>& action);

// Returns a call that the cluster applies only once, however often it is sent.
Call write_call(std::string method, std::string target, std::string body = {},
                std::string content_type = Call().content_type);

// Makes a write depend on the revision of its target. With 0, the target must not exist.
void add_condition(Call& call, std::uint64_t revision);

// Returns the cluster's JSON response, or ends the command.
nlohmann::json request(const Context& context, const Call& call);

// Prints `document` for -o json and -o jsonl, `value` for -o value, and otherwise the text for
// people.
void print_result(const Context& context, const nlohmann::json& document, const std::string& value,
                  const std::string& sentence);
void print_result(const Context& context, const nlohmann::json& document, const std::string& value,
                  const std::function<void()>& print_for_people);

// Prints the response to a write. Its value is the revision, and people see "`done`: revision N".
void print_change(const Context& context, const nlohmann::json& response, const std::string& done);

// Prints the bytes as they are for a program. A person's prompt gets a line of its own.
void print_bytes(const Context& context, const std::string& bytes);

}  // namespace gavel::cli
