#pragma once

#include <string>
#include <vector>

#include "api/consul/answers.h"
#include "base/result.h"
#include "statemachine/commands.h"

namespace gavel::api::consul {

// The body of PUT /v1/txn.
struct TransactionBody {
    // What errors quote of an operation.
    struct Spelling {
        std::string verb{};
        std::string session{};
    };
    statemachine::ConsulTransact command{};
    std::vector<Spelling> spellings{};
};

Result<TransactionBody, Refusal> read_transaction(const Call& call);

}  // namespace gavel::api::consul
