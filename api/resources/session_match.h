#pragma once

#include <cstddef>
#include <string>

#include "api/request_input.h"
#include "statemachine/state.h"

namespace gavel::api {

// The parameter `match`, which selects sessions by a part of their name or by their whole ID. It
// ignores the case of ASCII letters. Without the parameter, it selects every session.
class SessionMatch {
public:
    // A search runs on the core thread, so one request examines at most this many sessions.
    static constexpr std::size_t examined_max = 10'000;

    explicit SessionMatch(RequestReader& request);

    // Returns how many sessions to examine for a page of at most `limit`.
    std::size_t examined_for(std::size_t limit) const {
        return text_.empty() ? limit : examined_max;
    }
    // `session` is null if it is ending, and then has no name.
    bool selects(statemachine::SessionId id, const statemachine::Session* session) const;

private:
    std::string text_;
    statemachine::SessionId id_;  // This is 0 if the text is not an ID.
};

}  // namespace gavel::api
