#pragma once

#include <cstdint>
#include <variant>

#include "statemachine/commands.h"
#include "statemachine/state.h"

// These are the possible decisions about a command that carries an idempotency key.
namespace gavel::statemachine::admission {

// Execute it, and record its outcome.
struct Record {
    KeyPool pool{};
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

// A second execution of these commands changes nothing more.
inline bool is_idempotent(const Command& command) {
    if (const auto* access = std::get_if<ChangeAccess>(&command)) {
        return !std::holds_alternative<AddToken>(access->change);
    }
    const auto* release = std::get_if<ReleaseLock>(&command);
    return std::holds_alternative<EndSession>(command) || (release != nullptr && !release->force);
}

}  // namespace gavel::statemachine::admission
