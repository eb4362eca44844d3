#pragma once

#include <string>
#include <vector>

#include "api/consul/responses.h"
#include "base/result.h"
#include "statemachine/commands.h"

namespace gavel::api::consul {

// The parsed body of PUT /v1/txn.
struct TransactionBody {
    // The original texts of an operation, which error messages quote.
    struct Spelling {
        std::string verb{};
        std::string session{};
    };
    statemachine::ConsulTransact command{};
    std::vector<Spelling> spellings{};
};

Result<TransactionBody, ErrorReply> parse_transaction_body(const Call& call);

}  // namespace gavel::api::consul
