#pragma once

#include <cstdint>
#include <string_view>

#include "api/json/json.h"
#include "statemachine/types.h"

// The records of runs and the error already-run describe a run's result in the same way.
namespace gavel::api {

inline std::string_view run_state_name(statemachine::RunState state) {
    switch (state) {
        case statemachine::RunState::running:
            return "running";
        case statemachine::RunState::succeeded:
            return "succeeded";
        case statemachine::RunState::failed:
            return "failed";
        case statemachine::RunState::interrupted:
            break;
    }
    return "interrupted";
}

// Writes `state`, and `exit_code` if the run has reported one.
inline void write_run_state(JsonWriter& json, statemachine::RunState state,
                            std::uint64_t exit_code) {
    json.text("state", run_state_name(state));
    if (state == statemachine::RunState::succeeded || state == statemachine::RunState::failed)
        json.number("exit_code", exit_code);
}

}  // namespace gavel::api
