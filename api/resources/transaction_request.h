#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "api/problem.h"
#include "base/result.h"
#include "core/gateway.h"
#include "statemachine/commands.h"

namespace gavel::api {

// What the response needs to know of a transaction, when its command has been submitted.
struct TransactionOutline {
    std::vector<std::size_t> conditions{};  // Of each of the command's compares: its place in "if".
    std::vector<std::string> then_keys{};   // Of each operation: the key it names.
    std::vector<std::string> else_keys{};
};
struct TransactionRequest {
    statemachine::Transact command{};
    TransactionOutline outline{};
};
// A string without a content type is text, but a JSON string under one of the `schemas`.
Result<TransactionRequest, Problem> parse_transaction(std::string_view body,
                                                      core::Gateway::Schemas schemas);

}  // namespace gavel::api
