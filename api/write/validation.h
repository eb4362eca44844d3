#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "api/call.h"
#include "api/json/json_schema.h"
#include "api/problem.h"
#include "statemachine/commands.h"
#include "statemachine/keys/past.h"

// Stage 2 of a write (see write.h) validates the values of a command against their schemas.
namespace gavel::api {

class JsonWriter;

using Deadline = std::chrono::steady_clock::time_point;

// A validation lets other work run on its HTTP thread after it has spent this much effort.
inline constexpr std::uint64_t effort_per_turn = 1'000'000;

// Returns whether the command is a rollback or has a put. It does not change the command.
bool stores_values(statemachine::Command& command);

// A retry follows the outcome SchemaChanged.
enum class ValidationAttempt : std::uint8_t { first, retry };

// `violation` is set if a value is invalid, or if the values are too expensive to validate.
using OnValidated = std::function<void(const std::optional<Problem>& violation)>;

// Validates the values, records in the command which schemas were used, and calls `done`, which
// must keep the command alive. If the deadline passes or a read fails, it responds to the call
// instead. A long validation is abandoned when the client disconnects.
void validate_values(const CallPtr& call, statemachine::Command& command, Deadline deadline,
                     ValidationAttempt attempt, OnValidated done);

// Validates the values that a rollback would restore, for a dry run.
void validate_rollback_plan(const CallPtr& call, const statemachine::RollBackPlan& plan,
                            Deadline deadline, OnValidated done);

void write_violations(JsonWriter& json, const std::vector<JsonSchema::Reason>& reasons);

}  // namespace gavel::api
