#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "api/http.h"
#include "core/gateway.h"

namespace gavel::api {

// Everything that can be answered instead of what was asked. The slugs and HTTP codes of these
// stand in problem.cc and nowhere else; docs/reference/errors.md lists them.
enum class ProblemCode : std::uint8_t {
    malformed_request,
    malformed_body,
    bad_parameter,
    unknown_parameter,
    bad_name,
    bad_header,
    unsupported_header,
    unsupported_mode,
    value_not_json,
    tls_required,
    unauthenticated,
    invalid_jwt,
    forbidden,
    certificate_required,
    origin_not_allowed,
    not_found,
    session_not_found,
    key_not_found,
    member_not_found,
    quota_not_found,
    schema_not_found,
    policy_not_found,
    identity_not_found,
    token_not_found,
    issuer_not_found,
    method_not_allowed,
    request_timeout,
    lock_held,
    deadlock,
    mode_mismatch,
    limit_mismatch,
    already_waiting,
    already_held,
    not_holder,
    stale_token,
    too_much_at_once,
    epoch_mismatch,
    members_refused,
    unsafe_change,
    not_caught_up,
    cannot_lead,
    needs_level,
    upgrade_blocked,
    future_revision,
    schema_conflict,
    access_refused,
    compacted,
    other_cluster,
    precondition_failed,
    body_too_large,
    target_too_long,
    unsupported_encoding,
    header_too_large,
    expectation_failed,
    host_not_allowed,
    idempotency_key_reused,
    idempotency_key_expired,
    rollback_too_large,
    bad_schema,
    schema_violation,
    limit_reached,
    storage_limit_reached,
    quota_exceeded,
    storage_full,
    unknown_method,
    no_leader,
    schema_changed,
    overloaded,
    shutting_down,
    request_too_old,
    not_ready,
    rights_changed,
    audit_failed,
    timed_out,
    outcome_unknown,
    http_version,
};

// RFC 9457.
struct Problem {
    ProblemCode code{};
    std::string detail{};
    std::string members{};  // Further JSON members: ,"name":value…
    std::string fields{};   // Further header fields: "Allow: GET\r\n"
    // Whether sending the same request again may succeed; set for outcome_unknown by who knows
    // whether the request had an Idempotency-Key.
    bool safe_to_repeat{};
    // The answer is kept under the request's Idempotency-Key: the same request gets no other one.
    bool is_kept{};
};

struct ProblemKind {
    ProblemCode code{};
    unsigned status{};
    std::string_view slug{};
    std::string_view title{};
    bool retryable{};
};
// In the order of ProblemCode.
std::span<const ProblemKind> problem_kinds();

inline std::string_view slug(ProblemCode code) {
    return problem_kinds()[static_cast<std::size_t>(code)].slug;
}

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
