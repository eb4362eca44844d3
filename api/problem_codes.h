#pragma once

#include <string_view>

#include "api/statuses.h"
#include "base/invariant.h"

namespace gavel::api {

struct ProblemKind {
    ProblemKind() = default;
    constexpr ProblemKind(unsigned http_status, std::string_view code, std::string_view text,
                          bool may_retry = false)
        : status(http_status), slug(code), title(text), retryable(may_retry) {
        if (reason_phrase(status) == "Unknown")
            invariant_broken("a status has a reason phrase", __FILE__, __LINE__);
    }
    bool operator==(const ProblemKind& other) const { return slug == other.slug; }

    unsigned status{};
    std::string_view slug{};
    std::string_view title{};
    bool retryable{};
};

// These are all errors of the HTTP API. scripts/reference lists them in docs/reference/errors.md.
struct ProblemCode {
    using Kind = ProblemKind;
    static constexpr bool retryable = true;

    static constexpr Kind malformed_request{400, "malformed-request", "Malformed HTTP request"};
    static constexpr Kind malformed_body{400, "malformed-body", "Invalid request body"};
    static constexpr Kind bad_parameter{400, "bad-parameter", "Invalid parameter"};
    static constexpr Kind unknown_parameter{400, "unknown-parameter", "Unknown parameter"};
    static constexpr Kind bad_name{400, "bad-name", "Invalid name"};
    static constexpr Kind bad_header{400, "bad-header", "Invalid header"};
    static constexpr Kind unsupported_header{400, "unsupported-header", "Unsupported header"};
    static constexpr Kind unsupported_mode{400, "unsupported-mode", "Unsupported lock mode"};
    static constexpr Kind value_not_json{400, "value-not-json", "Value is not valid JSON"};
    static constexpr Kind value_not_text{400, "value-not-text", "Value is not valid UTF-8"};
    static constexpr Kind tls_required{400, "tls-required", "TLS required"};
    static constexpr Kind unauthenticated{401, "unauthenticated", "Authentication failed"};
    static constexpr Kind invalid_jwt{401, "invalid-jwt", "JWT not accepted"};
    static constexpr Kind forbidden{403, "forbidden", "Permission denied"};
    static constexpr Kind certificate_required{403, "certificate-required",
                                               "Client certificate required"};
    static constexpr Kind origin_not_allowed{403, "origin-not-allowed", "Origin not allowed"};
    static constexpr Kind not_found{404, "not-found", "Resource not found"};
    static constexpr Kind session_not_found{404, "session-not-found", "Session not found"};
    static constexpr Kind key_not_found{404, "key-not-found", "Key not found"};
    static constexpr Kind job_not_found{404, "job-not-found", "Job not found"};
    static constexpr Kind member_not_found{404, "member-not-found", "Member not found"};
    static constexpr Kind quota_not_found{404, "quota-not-found", "Quota not found"};
    static constexpr Kind schema_not_found{404, "schema-not-found", "Schema not found"};
    static constexpr Kind tag_not_found{404, "tag-not-found", "Tag not found"};
    static constexpr Kind policy_not_found{404, "policy-not-found", "Policy not found"};
    static constexpr Kind identity_not_found{404, "identity-not-found", "Identity not found"};
    static constexpr Kind token_not_found{404, "token-not-found", "Access token not found"};
    static constexpr Kind issuer_not_found{404, "issuer-not-found", "Issuer not found"};
    static constexpr Kind method_not_allowed{405, "method-not-allowed", "Method not allowed"};
    static constexpr Kind request_timeout{408, "request-timeout", "Request not received in time",
                                          retryable};
    static constexpr Kind lock_held{409, "lock-held", "Lock is held", retryable};
    static constexpr Kind deadlock{409, "deadlock", "Deadlock detected"};
    static constexpr Kind mode_mismatch{409, "mode-mismatch", "Lock mode mismatch"};
    static constexpr Kind limit_mismatch{409, "limit-mismatch", "Shared lock limit mismatch"};
    static constexpr Kind already_waiting{409, "already-waiting",
                                          "Session is already waiting for the lock"};
    static constexpr Kind already_held{409, "already-held",
                                       "Session already holds some of the locks"};
    static constexpr Kind already_run{409, "already-run", "Job has already run for this label"};
    static constexpr Kind label_too_old{409, "label-too-old", "Label is older than the records"};
    static constexpr Kind not_holder{409, "not-holder", "Not the lock holder"};
    static constexpr Kind stale_token{409, "stale-token", "Stale fencing token"};
    static constexpr Kind key_not_ephemeral{409, "key-not-ephemeral", "Key is not ephemeral"};
    static constexpr Kind key_is_ephemeral{409, "key-is-ephemeral", "Key is ephemeral"};
    static constexpr Kind tag_exists{409, "tag-exists", "Tag already exists"};
    static constexpr Kind kept_by_tag{409, "kept-by-tag", "A tag keeps the value"};
    static constexpr Kind too_much_at_once{409, "too-much-at-once",
                                           "Operation too large for one write"};
    static constexpr Kind epoch_mismatch{409, "epoch-mismatch", "Membership changed concurrently",
                                         retryable};
    static constexpr Kind members_refused{409, "members-refused", "Invalid membership change"};
    static constexpr Kind unsafe_change{409, "unsafe-change", "Unsafe membership change"};
    static constexpr Kind not_caught_up{409, "not-caught-up", "Member has not caught up",
                                        retryable};
    static constexpr Kind cannot_lead{409, "cannot-lead", "Member cannot become the leader"};
    static constexpr Kind needs_level{409, "needs-level", "Newer format level required"};
    static constexpr Kind upgrade_blocked{409, "upgrade-blocked", "Upgrade cannot be finalised"};
    static constexpr Kind future_revision{409, "future-revision", "Revision is in the future",
                                          retryable};
    static constexpr Kind schema_conflict{409, "schema-conflict",
                                          "Existing values violate the schema"};
    static constexpr Kind access_refused{409, "access-refused", "Invalid access control change"};
    static constexpr Kind compacted{410, "compacted", "Revision has been compacted"};
    static constexpr Kind other_cluster{410, "other-cluster",
                                        "Revision belongs to another cluster"};
    static constexpr Kind precondition_failed{412, "precondition-failed", "Precondition failed"};
    static constexpr Kind body_too_large{413, "body-too-large", "Request body too large"};
    static constexpr Kind target_too_long{414, "target-too-long", "Request target too long"};
    static constexpr Kind unsupported_encoding{415, "unsupported-encoding",
                                               "Unsupported content encoding"};
    static constexpr Kind header_too_large{431, "header-too-large", "Request headers too large"};
    static constexpr Kind expectation_failed{417, "expectation-failed",
                                             "Unsupported Expect header"};
    static constexpr Kind host_not_allowed{421, "host-not-allowed", "Host not allowed"};
    static constexpr Kind wrong_cluster{421, "wrong-cluster", "Member of another cluster"};
    static constexpr Kind idempotency_key_reused{422, "idempotency-key-reused",
                                                 "Idempotency key reused for a different request"};
    static constexpr Kind idempotency_key_expired{422, "idempotency-key-expired",
                                                  "Sequenced idempotency key expired"};
    static constexpr Kind rollback_too_large{422, "rollback-too-large", "Rollback too large"};
    static constexpr Kind bad_schema{422, "bad-schema", "Invalid schema"};
    static constexpr Kind schema_violation{422, "schema-violation", "Value violates its schema"};
    static constexpr Kind limit_reached{429, "limit-reached", "Limit reached", retryable};
    static constexpr Kind storage_limit_reached{507, "storage-limit-reached",
                                                "Key storage limit reached"};
    static constexpr Kind quota_exceeded{507, "quota-exceeded", "Quota exceeded"};
    static constexpr Kind storage_full{507, "storage-full", "Not enough disk space or memory"};
    static constexpr Kind unknown_method{501, "unknown-method", "Unknown method"};
    static constexpr Kind no_leader{503, "no-leader", "No leader", retryable};
    static constexpr Kind schema_changed{503, "schema-changed", "Schema changed during validation",
                                         retryable};
    static constexpr Kind overloaded{503, "overloaded", "Member is overloaded", retryable};
    static constexpr Kind shutting_down{503, "shutting-down", "Member is shutting down", retryable};
    static constexpr Kind request_too_old{503, "request-too-old", "Request too old", retryable};
    static constexpr Kind not_ready{503, "not-ready", "Member is not ready", retryable};
    static constexpr Kind rights_changed{503, "rights-changed", "Permissions changed", retryable};
    static constexpr Kind audit_failed{503, "audit-failed", "Audit log cannot be written",
                                       retryable};
    static constexpr Kind timed_out{504, "timed-out", "Request timed out", retryable};
    static constexpr Kind outcome_unknown{504, "outcome-unknown", "Outcome unknown"};
    static constexpr Kind http_version{505, "http-version", "HTTP version not supported"};
};

}  // namespace gavel::api
