#pragma once

#include <algorithm>
#include <chrono>

#include "statemachine/access/access_state.h"
#include "statemachine/clocks.h"
#include "statemachine/machine.h"

namespace gavel::api {

// An access state together with the clock by which its tokens expire.
struct TokenClock {
    statemachine::Ptr<statemachine::AccessState> access_state{};
    statemachine::TimeMs age_clock{};  // It is extrapolated to the current time.

    std::chrono::milliseconds time_left(const statemachine::AccessToken& token) const {
        return std::chrono::milliseconds(
            std::max<statemachine::DurationMs>(token.expires_at - age_clock, 0));
    }
};

// Used only on the core thread.
inline TokenClock read_token_clock(const statemachine::Machine& state, statemachine::TimeMs now) {
    // While a token can expire, the leader proposes a command at least this often.
    constexpr statemachine::DurationMs elapsed_max = 60'000;
    const auto elapsed =
        std::clamp<statemachine::DurationMs>(now - state.globals().time, 0, elapsed_max);
    return {state.access(), age_clock(state.globals()) + elapsed};
}

}  // namespace gavel::api
