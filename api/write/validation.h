#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "api/json/json_schema.h"
#include "api/problem.h"
#include "statemachine/commands.h"

// Stage 2 of a write (see write.h) validates the values of a command against their schemas.
namespace gavel::api {

class JsonWriter;

using Deadline = std::chrono::steady_clock::time_point;

// A validation lets other work run on its HTTP thread after it has spent this much effort.
inline constexpr std::uint64_t effort_per_turn = 1'000'000;

// Returns whether the command is a rollback or has a put.
bool stores_values(const statemachine::Command& command);

// A retry follows the outcome SchemaChanged.
enum class ValidationAttempt : std::uint8_t { first, retry };

// `violation` is set if a value is invalid, or if the values are too expensive to validate.
using OnValidated = std::function<void(const std::optional<Problem>& violation)>;

// Validates the values, records in the command which schemas were used, and calls `done`, which
// must keep the command alive. If the deadline passes or a read fails, it responds to the call
// instead. A long validation is abandoned when the client disconnects.
void validate_values(const CallPtr& call, statemachine::Command& command, Deadline deadline,
                     ValidationAttempt attempt, OnValidated done);

void write_violations(JsonWriter& json, const std::vector<JsonSchema::Reason>& reasons);

// A value whose writer stated no content type keeps the type of its key. The state machine applies
// that rule, so that it is atomic and needs no read; this file supplies the facts about the value.

// Returns the form for a value without a stated type. Below level 9, every type counts as stated.
statemachine::ValueForm form_of(const Call& call, std::string_view value);

// Sets the form of each put that has no stated type: one that its parser gave any form, and one
// that the header Keep-Type names.
std::optional<Problem> set_value_forms(const Call& call, statemachine::Command& command);

// Returns the error for a value that is invalid for the type of its key.
Problem invalid_for_type(std::string_view key, std::string_view type, std::string_view value);

}  // namespace gavel::api
