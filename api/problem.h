#pragma once

#include <string>
#include <string_view>

#include "api/http.h"
#include "api/problem_codes.h"
#include "core/gateway.h"

namespace gavel::api {

// RFC 9457.
struct Problem {
    ProblemKind code{};
    std::string detail{};
    std::string members{};  // Further JSON members: ,"name":value…
    std::string fields{};   // Further header fields: "Allow: GET\r\n"
    // Whether sending the same request again may succeed; set for outcome_unknown by who knows
    // whether the request had an Idempotency-Key.
    bool safe_to_repeat{};
    // The answer is kept under the request's Idempotency-Key: the same request gets no other one.
    bool is_kept{};
};

// `request_id` must be fit for JSON text.
Response to_response(const Problem& problem, std::string_view request_id);

Problem to_problem(const core::Failure& failure, bool has_idempotency_key);
// Of an outcome that is not what the request hoped for. Never called with a success.
Problem to_problem(const statemachine::Outcome& outcome);
// `identity` may be empty.
Problem problem_of(const statemachine::Denied& denied, std::string_view identity);
Problem problem_of(const statemachine::AccessRefused& refused);

// What a key was, or any (empty), is not known before that revision any more.
Problem compacted(std::string_view key, statemachine::Revision oldest);

Response json_response(unsigned status, std::string body);

}  // namespace gavel::api
