#pragma once

#include <cstdint>
#include <variant>

#include "statemachine/state.h"

// These are the possible decisions about a command that carries an idempotency key.
namespace gavel::statemachine::admission {

// Execute it, and record its outcome.
struct Record {
    KeyPool pool{};
    // A sequenced key fills these in, so that it is parsed only once. Otherwise `sequence` is 0.
    WriteName client{};
    std::uint64_t sequence{};
    std::uint64_t fingerprint{};
};

// Execute it without a record. There is no space for one, and a second execution is harmless.
struct SkipRecord {};

// Do not execute it: its key has been used. These fields describe the first execution.
struct Repeat {
    std::uint64_t fingerprint{};
    Revision revision{};
    Outcome outcome{};
};

// Do not execute it, and respond with this outcome.
struct Refuse {
    Outcome outcome{};
};

using Decision = std::variant<Record, SkipRecord, Repeat, Refuse>;

// What the decision needs to know about the command.
struct Terms {
    // It may use this reserve when the table of plain keys is full; KeyPool::shared means none.
    // Tenants must not be able to fill the reserve for administration.
    KeyPool reserve{};
    bool is_idempotent{};  // A second execution changes nothing more.
    // An identity's limit must not keep a client from releasing, nor an operator from raising it.
    bool doubles_allowance{};
};

}  // namespace gavel::statemachine::admission
