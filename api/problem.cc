#include "api/problem.h"

#include <array>

#include "api/access/permission_names.h"
#include "api/json/json.h"
#include "api/numbers.h"
#include "base/exhaustive.h"
#include "base/invariant.h"
#include "core/membership/refusals.h"
#include "statemachine/access/access_state.h"
#include "statemachine/limits.h"
#include "tls/token.h"

namespace gavel::api {
namespace {

using Code = ProblemCode;

constexpr std::array kinds{
    ProblemKind{Code::malformed_request, 400, "malformed-request", "Malformed HTTP request", false},
    ProblemKind{Code::malformed_body, 400, "malformed-body", "Invalid request body", false},
    ProblemKind{Code::bad_parameter, 400, "bad-parameter", "Invalid parameter", false},
    ProblemKind{Code::unknown_parameter, 400, "unknown-parameter", "Unknown parameter", false},
    ProblemKind{Code::bad_name, 400, "bad-name", "Invalid name", false},
    ProblemKind{Code::bad_header, 400, "bad-header", "Invalid header", false},
    ProblemKind{Code::unsupported_header, 400, "unsupported-header", "Unsupported header", false},
    ProblemKind{Code::unsupported_mode, 400, "unsupported-mode", "Unsupported lock mode", false},
    ProblemKind{Code::value_not_json, 400, "value-not-json", "Value is not valid JSON", false},
    ProblemKind{Code::tls_required, 400, "tls-required", "TLS required", false},
    ProblemKind{Code::unauthenticated, 401, "unauthenticated", "Authentication failed", false},
    ProblemKind{Code::invalid_jwt, 401, "invalid-jwt", "JWT not accepted", false},
    ProblemKind{Code::forbidden, 403, "forbidden", "Permission denied", false},
    ProblemKind{Code::certificate_required, 403, "certificate-required",
                "Client certificate required", false},
    ProblemKind{Code::origin_not_allowed, 403, "origin-not-allowed", "Origin not allowed", false},
    ProblemKind{Code::not_found, 404, "not-found", "Resource not found", false},
    ProblemKind{Code::session_not_found, 404, "session-not-found", "Session not found", false},
    ProblemKind{Code::key_not_found, 404, "key-not-found", "Key not found", false},
    ProblemKind{Code::member_not_found, 404, "member-not-found", "Member not found", false},
    ProblemKind{Code::quota_not_found, 404, "quota-not-found", "Quota not found", false},
    ProblemKind{Code::schema_not_found, 404, "schema-not-found", "Schema not found", false},
    ProblemKind{Code::policy_not_found, 404, "policy-not-found", "Policy not found", false},
    ProblemKind{Code::identity_not_found, 404, "identity-not-found", "Identity not found", false},
    ProblemKind{Code::token_not_found, 404, "token-not-found", "Access token not found", false},
    ProblemKind{Code::issuer_not_found, 404, "issuer-not-found", "Issuer not found", false},
    ProblemKind{Code::method_not_allowed, 405, "method-not-allowed", "Method not allowed", false},
    ProblemKind{Code::request_timeout, 408, "request-timeout", "Request not received in time",
                true},
    ProblemKind{Code::lock_held, 409, "lock-held", "Lock is held", true},
    ProblemKind{Code::deadlock, 409, "deadlock", "Deadlock detected", false},
    ProblemKind{Code::mode_mismatch, 409, "mode-mismatch", "Lock mode mismatch", false},
    ProblemKind{Code::limit_mismatch, 409, "limit-mismatch", "Shared lock limit mismatch", false},
    ProblemKind{Code::already_waiting, 409, "already-waiting",
                "Session is already waiting for the lock", false},
    ProblemKind{Code::already_held, 409, "already-held", "Session already holds some of the locks",
                false},
    ProblemKind{Code::not_holder, 409, "not-holder", "Not the lock holder", false},
    ProblemKind{Code::stale_token, 409, "stale-token", "Stale fencing token", false},
    ProblemKind{Code::too_much_at_once, 409, "too-much-at-once",
                "Operation too large for one write", false},
    ProblemKind{Code::epoch_mismatch, 409, "epoch-mismatch", "Membership changed concurrently",
                true},
    ProblemKind{Code::members_refused, 409, "members-refused", "Invalid membership change", false},
    ProblemKind{Code::unsafe_change, 409, "unsafe-change", "Unsafe membership change", false},
    ProblemKind{Code::not_caught_up, 409, "not-caught-up", "Member has not caught up", true},
    ProblemKind{Code::cannot_lead, 409, "cannot-lead", "Member cannot become the leader", false},
    ProblemKind{Code::needs_level, 409, "needs-level", "Newer format level required", false},
    ProblemKind{Code::upgrade_blocked, 409, "upgrade-blocked", "Upgrade cannot be finalised",
                false},
    ProblemKind{Code::future_revision, 409, "future-revision", "Revision is in the future", true},
    ProblemKind{Code::schema_conflict, 409, "schema-conflict", "Existing values violate the schema",
                false},
    ProblemKind{Code::access_refused, 409, "access-refused", "Invalid access control change",
                false},
    ProblemKind{Code::compacted, 410, "compacted", "Revision has been compacted", false},
    ProblemKind{Code::other_cluster, 410, "other-cluster", "Revision belongs to another cluster",
                false},
    ProblemKind{Code::precondition_failed, 412, "precondition-failed", "Precondition failed",
                false},
    ProblemKind{Code::body_too_large, 413, "body-too-large", "Request body too large", false},
    ProblemKind{Code::target_too_long, 414, "target-too-long", "Request target too long", false},
    ProblemKind{Code::unsupported_encoding, 415, "unsupported-encoding",
                "Unsupported content encoding", false},
    ProblemKind{Code::header_too_large, 431, "header-too-large", "Request headers too large",
                false},
    ProblemKind{Code::expectation_failed, 417, "expectation-failed", "Unsupported Expect header",
                false},
    ProblemKind{Code::host_not_allowed, 421, "host-not-allowed", "Host not allowed", false},
    ProblemKind{Code::idempotency_key_reused, 422, "idempotency-key-reused",
                "Idempotency key reused for a different request", false},
    ProblemKind{Code::idempotency_key_expired, 422, "idempotency-key-expired",
                "Sequenced idempotency key expired", false},
    ProblemKind{Code::rollback_too_large, 422, "rollback-too-large", "Rollback too large", false},
    ProblemKind{Code::bad_schema, 422, "bad-schema", "Invalid schema", false},
    ProblemKind{Code::schema_violation, 422, "schema-violation", "Value violates its schema",
                false},
    ProblemKind{Code::limit_reached, 429, "limit-reached", "Limit reached", true},
    ProblemKind{Code::storage_limit_reached, 507, "storage-limit-reached",
                "Key storage limit reached", false},
    ProblemKind{Code::quota_exceeded, 507, "quota-exceeded", "Quota exceeded", false},
    ProblemKind{Code::storage_full, 507, "storage-full", "Not enough disk space or memory", false},
    ProblemKind{Code::unknown_method, 501, "unknown-method", "Unknown method", false},
    ProblemKind{Code::no_leader, 503, "no-leader", "No leader", true},
    ProblemKind{Code::schema_changed, 503, "schema-changed", "Schema changed during validation",
                true},
    ProblemKind{Code::overloaded, 503, "overloaded", "Member is overloaded", true},
    ProblemKind{Code::shutting_down, 503, "shutting-down", "Member is shutting down", true},
    ProblemKind{Code::request_too_old, 503, "request-too-old", "Request too old", true},
    ProblemKind{Code::not_ready, 503, "not-ready", "Member is not ready", true},
    ProblemKind{Code::rights_changed, 503, "rights-changed", "Permissions changed", true},
    ProblemKind{Code::audit_failed, 503, "audit-failed", "Audit log cannot be written", true},
    ProblemKind{Code::timed_out, 504, "timed-out", "Request timed out", true},
    ProblemKind{Code::outcome_unknown, 504, "outcome-unknown", "Outcome unknown", false},
    ProblemKind{Code::http_version, 505, "http-version", "HTTP version not supported", false},
};

constexpr bool in_order() {
    for (std::size_t i = 0; i < kinds.size(); ++i) {
        if (static_cast<std::size_t>(kinds[i].code) != i) return false;
    }
    return true;
}
static_assert(in_order(), "the table is looked up by position");
static_assert(is_last_enumerator<kinds.back().code>, "every code has its row");

template <class... Cases>
struct Overloaded : Cases... {
    using Cases::operator()...;
};
template <class... Cases>
Overloaded(Cases...) -> Overloaded<Cases...>;  // Clang does not deduce it before version 17.

// Further members of a problem: ,"name":value…
std::string members_of(JsonWriter& object) {
    std::string members = object.close('}').take();
    members.front() = ',';
    members.pop_back();
    return members;
}

Problem held(const statemachine::LockHeld& outcome) {
    static_assert(fields_of<statemachine::LockHeld> == 5);
    const std::uint64_t count = outcome.holder != 0 ? outcome.others + 1 : 0;
    JsonWriter json;
    json.open('{').key("holders").open('[');
    if (outcome.holder != 0) {
        json.open('{').text("session", session_id(outcome.holder));
        json.number("token", outcome.token).close('}');
    }
    json.close(']').number("holder_count", count);
    // None is known of a wait that ended by leaving the queue.
    if (outcome.position != 0) json.number("position", outcome.position);
    if (!outcome.lock.empty()) json.text("lock", outcome.lock);

    std::string detail = outcome.lock.empty() ? "" : outcome.lock + " is ";
    if (outcome.holder != 0) {
        detail += "held by session " + session_id(outcome.holder);
        if (outcome.others > 0) detail += " and " + std::to_string(outcome.others) + " more";
    } else if (outcome.token != 0) {
        detail += "unavailable during the lock-delay of an expired session";
    } else {
        detail += "no longer held, or reserved for an earlier waiter";
    }
    return {Code::lock_held, std::move(detail), members_of(json)};
}

// "session s4, which waits for b behind s5, which waits for a behind s4".
Problem deadlocked(const statemachine::Deadlock& outcome) {
    static_assert(fields_of<statemachine::Deadlock> == 2);
    static_assert(fields_of<statemachine::Deadlock::Wait> == 2);
    JsonWriter json;
    json.open('{').key("cycle").open('[');
    std::string detail;
    for (const auto& wait : outcome.cycle) {
        json.open('{').text("session", session_id(wait.session)).text("lock", wait.lock);
        json.close('}');
        detail += (detail.empty() ? "session " : " behind ") + session_id(wait.session) +
                  ", which waits for " + wait.lock;
    }
    json.close(']').number("cycle_length", outcome.length);
    if (outcome.length > outcome.cycle.size()) detail += " and so on,";
    if (!outcome.cycle.empty()) detail += " behind " + session_id(outcome.cycle[0].session);
    return {Code::deadlock, std::move(detail), members_of(json)};
}

Problem refused(const statemachine::LockRefused& outcome) {
    static_assert(fields_of<statemachine::LockRefused> == 3);
    using Reason = statemachine::LockRefused::Reason;
    JsonWriter json;
    json.open('{').text("lock", outcome.lock);
    const auto problem = [&](Code code, const std::string& why) {
        return Problem{code, why, members_of(json)};
    };
    switch (outcome.reason) {
        case Reason::mode:
            return problem(Code::mode_mismatch, "the session already holds or waits for " +
                                                    outcome.lock +
                                                    " in the other mode; release it first");
        case Reason::limit:
            json.number("lock_limit", outcome.limit);
            return problem(Code::limit_mismatch,
                           outcome.limit == 0 ? outcome.lock + " is shared without a limit"
                                              : outcome.lock + " is shared with a limit of " +
                                                    std::to_string(outcome.limit));
        case Reason::waiting:
            return problem(Code::already_waiting,
                           "the session is already waiting for " + outcome.lock +
                               " in another request; leave that queue first");
        case Reason::held:
            break;
    }
    return problem(Code::already_held,
                   "the session already holds " + outcome.lock +
                       ", but did not acquire all the requested locks together");
}

std::string why_not(const statemachine::NotHolder& outcome) {
    static_assert(fields_of<statemachine::NotHolder> == 2);
    if (outcome.sharing > 0) {
        return std::to_string(outcome.sharing) +
               " sessions share this fencing token; specify the session as well";
    }
    if (outcome.holder == 0) return "the lock is not held";
    return "session " + session_id(outcome.holder) + " holds the lock";
}

Problem refused(const statemachine::MembersRefused& outcome) {
    static_assert(fields_of<statemachine::MembersRefused> == 2);
    if (outcome.reason == statemachine::MembersRefused::Reason::no_such_member) {
        return {Code::member_not_found, core::refusal_text(outcome)};
    }
    return {Code::members_refused, core::refusal_text(outcome),
            ",\"reason\":\"" + std::string(core::reason_code(outcome.reason)) + '"'};
}

Problem refused(const statemachine::RollBackRefused& outcome) {
    static_assert(fields_of<statemachine::RollBackRefused> == 3);
    using Reason = statemachine::RollBackRefused::Reason;
    switch (outcome.reason) {
        case Reason::compacted:
            return compacted(outcome.key, outcome.oldest);
        case Reason::future:
            return {Code::future_revision, "to_revision is newer than the current revision"};
        case Reason::changed: {
            JsonWriter json;
            return {Code::precondition_failed,
                    "'" + outcome.key +
                        "' has changed since the revision in if_as_at; nothing was done",
                    ',' + json.text("key", outcome.key).take()};
        }
        case Reason::too_many_keys:
            return {Code::rollback_too_large,
                    "the rollback would change more than 10000 keys or examine more than 100000; "
                    "use a longer prefix"};
        case Reason::too_large:
            break;
    }
    return {Code::rollback_too_large,
            "the rollback would restore more than 4 MiB, counting each changed key's value, name, "
            "content type, author and reason plus 128 bytes; use a longer prefix"};
}

Problem limit(statemachine::LimitReached::What what) {
    using What = statemachine::LimitReached::What;
    const auto problem = [](Code code, std::string_view limit, std::string_view of) {
        return Problem{code, "the limit on " + std::string(of) + " has been reached",
                       ",\"limit\":\"" + std::string(limit) + '"'};
    };
    const auto own = [](const std::string& limit, const std::string& of) {
        return Problem{Code::limit_reached,
                       "the caller's identity has reached its limit on " + of + "",
                       R"(,"limit":"identity_)" + limit + '"'};
    };
    switch (what) {
        case What::policies:
            return problem(Code::limit_reached, "policies", "policies");
        case What::identities:
            return problem(Code::limit_reached, "identities", "identities");
        case What::tokens:
            return problem(Code::limit_reached, "tokens", "tokens");
        case What::invitations:
            return problem(Code::limit_reached, "invitations", "invitations");
        case What::own_sessions:
            return own("sessions", "sessions");
        case What::own_idempotency_keys:
            return own("idempotency_keys", "idempotency keys");
        case What::own_waits:
            return own("waits", "pending lock requests");
        case What::own_locks:
            return own("locks", "held locks");
        case What::own_lock_bytes:
            return own("lock_bytes", "the size of the names and metadata of sessions and locks");
        case What::own_lock_delays:
            return own("lock_delays", "lock-delays");
        case What::own_clients:
            return own("clients", "client IDs of sequenced idempotency keys");
        case What::own_tokens:
            return own("tokens", "access tokens");
        case What::issuers:
            return problem(Code::limit_reached, "issuers", "issuers");
        case What::sessions:
            return problem(Code::limit_reached, "sessions", "sessions");
        case What::locks:
            return problem(Code::limit_reached, "locks", "held locks");
        case What::locks_per_session:
            return problem(Code::limit_reached, "locks_per_session", "locks per session");
        case What::waiters:
            return problem(Code::limit_reached, "waiters", "waiting clients");
        case What::keys:
            return problem(Code::storage_limit_reached, "keys", "keys");
        case What::key_bytes:
            return problem(Code::storage_limit_reached, "key_bytes",
                           "the total size of keys and values");
        case What::keys_per_session:
            return problem(Code::limit_reached, "keys_per_session", "ephemeral keys per session");
        case What::quotas:
            return problem(Code::limit_reached, "quotas", "quotas");
        case What::schemas:
            return problem(Code::limit_reached, "schemas", "schemas");
        case What::idempotency_keys:
            break;
    }
    return problem(Code::limit_reached, "idempotency_keys", "idempotency keys");
}

Problem expired_key(const statemachine::IdempotencyKeyExpired& expired) {
    static_assert(fields_of<statemachine::IdempotencyKeyExpired> == 1);
    return {Code::idempotency_key_expired,
            "the write was not executed now, but an attempt older than retained_ms may have been; "
            "continue with a higher sequence number and this response's Gavel-Revision",
            ",\"retained_ms\":" + std::to_string(expired.retained)};
}

Problem too_much(statemachine::TooMuch::What what) {
    const statemachine::Limits limits;
    const auto problem = [](std::string detail, std::string_view limit, std::uint64_t most) {
        return Problem{
            Code::too_much_at_once, std::move(detail),
            ",\"limit\":\"" + std::string(limit) + "\",\"most\":" + std::to_string(most)};
    };
    using What = statemachine::TooMuch::What;
    switch (what) {
        case What::keys_deleted:
            return problem("the request would delete more than " +
                               std::to_string(limits.deleted_at_once) +
                               " keys (a key counts once for every 400 bytes of its name); delete "
                               "them in smaller batches, by longer prefixes or individually",
                           "keys_deleted", limits.deleted_at_once);
        case What::bytes_compared:
            return problem(
                "the values to compare as JSON exceed 4 MiB; compare their revisions instead",
                "bytes_compared", limits.compared_at_once);
        case What::bytes_got:
            break;
    }
    return problem("the values to read exceed 4 MiB; read fewer keys in one transaction",
                   "bytes_got", limits.got_at_once);
}

Problem exceeded(const statemachine::QuotaExceeded& outcome) {
    static_assert(fields_of<statemachine::QuotaExceeded> == 5);
    static_assert(is_last_enumerator<statemachine::QuotaExceeded::What::sessions>);
    constexpr std::string_view names[] = {"bytes", "keys", "sessions"};
    const auto name = names[static_cast<std::size_t>(outcome.what)];
    const auto number = [](std::uint64_t value) { return std::to_string(value); };
    const std::string whose = outcome.prefix.empty() ? "for the whole cluster"
                                                     : "for the prefix '" + outcome.prefix + "'";
    JsonWriter quota;
    quota.open('{').text("prefix", outcome.prefix).text("what", name);
    quota.number("limit", outcome.limit).number("used", outcome.used);
    quota.number("asked", outcome.more).close('}');
    return {Code::quota_exceeded,
            "the quota " + whose + " is " + number(outcome.limit) + ' ' + std::string(name) + ", " +
                number(outcome.used) + " are in use, and this request needs " +
                number(outcome.more) + " more",
            ",\"quota\":" + quota.take()};
}

// Returns the slug of the reason and a message.
std::pair<std::string_view, std::string> describe_denial(const statemachine::Denied& denied,
                                                         const std::string& principal) {
    using Why = statemachine::Denied::Why;
    switch (denied.why) {
        case Why::no_right:
            return {"no-right",
                    principal + " lacks the permission " + describe_missing_right(denied)};
        case Why::no_sessions:
            return {"no-sessions",
                    principal +
                        " is not allowed to use sessions, which requires the acquire permission on "
                        "a lock or the write permission on a key"};
        case Why::not_owner:
            return {"not-owner", "the session belongs to an identity other than " + principal};
        case Why::not_at_socket:
            return {"not-at-socket",
                    "access control can be enabled only over a member's Unix socket, as root or as "
                    "the user that runs gaveld. Start gaveld with --socket PATH, then use "
                    "--endpoint unix:PATH"};
        case Why::not_invited:
            return {"not-invited",
                    "the join token was issued for a different member name, or another data "
                    "directory has already used it"};
        case Why::not_operator:
        case Why::unproved:
            break;
    }
    return {"not-operator",
            principal +
                " is not an administrator; this request requires a policy with \"operator\": true"};
}

}  // namespace

std::span<const ProblemKind> problem_kinds() { return kinds; }

Problem compacted(std::string_view key, statemachine::Revision oldest) {
    JsonWriter json;
    json.open('{').number("oldest_revision", oldest);
    if (!key.empty()) json.text("key", key);
    const auto members = json.take();
    const std::string what =
        key.empty() ? "the key history" : "the history of '" + std::string(key) + "'";
    return {Code::compacted,
            what + " is available only from revision " + std::to_string(oldest) + " onwards",
            ',' + members.substr(1)};
}

Response json_response(unsigned status, std::string body) {
    Response response;
    response.status = status;
    response.fields.reserve(64);  // An ETag fits, too.
    response.fields += "Content-Type: application/json\r\n";
    response.body = std::move(body);
    return response;
}

Response to_response(const Problem& problem, std::string_view request_id) {
    const auto& kind = kinds[static_cast<std::size_t>(problem.code)];
    const bool retryable = (kind.retryable || problem.safe_to_repeat) && !problem.is_kept;
    JsonWriter json;
    json.open('{').text("type", "urn:gavel:problem:" + std::string(kind.slug));
    json.text("title", kind.title).number("status", kind.status).text("detail", problem.detail);
    json.text("code", kind.slug).flag("retryable", retryable).text("request_id", request_id);

    Response response;
    response.status = kind.status;
    response.fields = "Content-Type: application/problem+json\r\nCache-Control: no-store\r\n";
    if (kind.status == 503 || kind.status == 429) response.add("Retry-After", "1");
    response.fields += problem.fields;
    // A problem may quote any part of its request.
    response.body = tls::redact_secrets(json.take() + problem.members + '}');
    return response;
}

Problem to_problem(const core::Failure& failure, bool has_idempotency_key) {
    switch (failure.kind) {
            // Released clients match on "; nothing was done", here and in every other detail.
        case core::Failure::Kind::no_leader:
            return {Code::no_leader, "this member knows of no leader; nothing was done"};
        case core::Failure::Kind::unreadable:
            return {Code::malformed_body,
                    "the request exceeds the maximum size of a command; nothing was done"};
        case core::Failure::Kind::needs_level:
            return {Code::needs_level,
                    "this request requires a newer format level: upgrade all members, then run "
                    "'gavel upgrade'; nothing was done"};
        case core::Failure::Kind::overloaded:
            return {Code::overloaded,
                    "the member's request queue is full, or it cannot write to its disk; nothing "
                    "was done"};
        case core::Failure::Kind::shutting_down:
            return {Code::shutting_down, "the member is shutting down; nothing was done"};
        case core::Failure::Kind::timed_out:
            return {Code::timed_out,
                    "the request could not be confirmed before the timeout; nothing was changed"};
        case core::Failure::Kind::outcome_unknown:
            break;
    }
    Problem problem{Code::outcome_unknown,
                    "the write may or may not have been applied, and may still be applied later"};
    problem.detail += has_idempotency_key ? "; retry with the same Idempotency-Key"
                                          : "; check the current state before you retry";
    problem.safe_to_repeat = has_idempotency_key;
    return problem;
}

Problem to_problem(const statemachine::Outcome& outcome) {
    using namespace statemachine;
    // A refusal without a case below does not compile.
    const auto unexpected = [](const Success auto&) -> Problem {
        invariant_broken("an outcome fits its command", __FILE__, __LINE__);
    };
    return std::visit(
        Overloaded{[](const SessionNotFound& no) {
                       static_assert(fields_of<SessionNotFound> == 1);
                       return Problem{Code::session_not_found,
                                      "session " + session_id(no.session) +
                                          " has expired, was closed, was asked to release its "
                                          "locks, or never existed"};
                   },
                   [](const LockHeld& no) { return held(no); },
                   [](const LockQueued& no) { return held({.position = no.position}); },
                   [](const NotHolder& no) {
                       return Problem{Code::not_holder, why_not(no)};
                   },
                   [](const RuleNotFound&) {
                       return Problem{Code::not_found, "nothing is configured for this prefix"};
                   },
                   [](const KeyNotFound&) {
                       return Problem{Code::key_not_found, "the key does not exist"};
                   },
                   [](const PreconditionFailed& no) {
                       static_assert(fields_of<PreconditionFailed> == 1);
                       return Problem{Code::precondition_failed,
                                      no.present == 0
                                          ? "the key does not exist"
                                          : "the key is at revision " + std::to_string(no.present),
                                      ",\"revision\":" + std::to_string(no.present)};
                   },
                   [](const LimitReached& no) {
                       static_assert(fields_of<LimitReached> == 1);
                       return limit(no.what);
                   },
                   [](const TooMuch& no) {
                       static_assert(fields_of<TooMuch> == 1);
                       return too_much(no.what);
                   },
                   [](const StaleToken& no) {
                       static_assert(fields_of<StaleToken> == 1);
                       return Problem{
                           Code::stale_token,
                           no.live == 0 ? "the lock is not held"
                                        : "the current fencing token is " + std::to_string(no.live),
                           ",\"token\":" + std::to_string(no.live)};
                   },
                   [](const QuotaExceeded& no) { return exceeded(no); },
                   [](const SchemaChanged&) {
                       return Problem{Code::schema_changed,
                                      "the schema changed repeatedly while the value was being "
                                      "validated; nothing was done"};
                   },
                   [](const StorageFull&) {
                       return Problem{
                           Code::storage_full,
                           "a member does not have enough disk space or memory to store more data; "
                           "check its alarms. Deletes and writes of smaller values still succeed"};
                   },
                   [](const IdempotencyKeyReused&) {
                       return Problem{
                           Code::idempotency_key_reused,
                           "the method, target, body, Content-Type, Gavel-Lock or a condition "
                           "differs from the first request with this Idempotency-Key"};
                   },
                   [](const IdempotencyKeyExpired& no) { return expired_key(no); },
                   [](const EpochMismatch& no) {
                       static_assert(fields_of<EpochMismatch> == 1);
                       return Problem{Code::epoch_mismatch, core::refusal_text(no),
                                      ",\"epoch\":" + std::to_string(no.present)};
                   },
                   [](const MembersRefused& no) { return refused(no); },
                   [](const RollBackRefused& no) { return refused(no); },
                   [](const Denied& no) { return problem_of(no, {}); },
                   [](const AccessRefused& no) { return problem_of(no); },
                   [](const Deadlock& no) { return deadlocked(no); },
                   [](const LockRefused& no) { return refused(no); },
                   [](const RequestTooOld&) {
                       return Problem{
                           Code::request_too_old,
                           "the request was delayed for too long and was not applied; retry it"};
                   },
                   unexpected},
        outcome);
}

Problem problem_of(const statemachine::Denied& denied, std::string_view identity) {
    static_assert(fields_of<statemachine::Denied> == 5);
    using Why = statemachine::Denied::Why;
    if (denied.why == Why::unproved) {
        return {
            .code = ProblemCode::unauthenticated,
            .detail = "the access token is invalid or has expired, or the credential was revoked",
            .fields = "WWW-Authenticate: Bearer realm=\"gavel\", error=\"invalid_token\"\r\n"};
    }
    auto [reason, detail] =
        describe_denial(denied, identity.empty() ? "the caller" : std::string(identity));
    if (identity == statemachine::anonymous_name && denied.why != Why::not_at_socket) {
        detail += "; the request had no access token or certificate that belongs to an identity";
    }
    JsonWriter json;
    json.text("reason", reason);
    if (!identity.empty()) json.text("identity", identity);
    if (denied.why == Why::no_right) {
        json.key("missing").open('{').text("realm", realm_name(denied.realm));
        json.texts("verbs", verb_names_of(denied.verbs));
        json.text(denied.is_prefix ? "prefix" : "name", denied.name).close('}');
    }
    return {ProblemCode::forbidden, std::move(detail), ',' + json.take()};
}

Problem problem_of(const statemachine::AccessRefused& refused) {
    static_assert(fields_of<statemachine::AccessRefused> == 2);
    using Reason = statemachine::AccessRefused::Reason;
    const auto refusal_with = [](std::string_view reason, std::string detail) {
        return Problem{ProblemCode::access_refused, std::move(detail),
                       R"(,"reason":")" + std::string(reason) + '"'};
    };
    const std::string& name = refused.name;
    switch (refused.reason) {
        case Reason::off:
            return refusal_with(
                "off", "access control is disabled; run 'gavel access enable' on a member's host");
        case Reason::no_such_policy:
            return {ProblemCode::policy_not_found, "no such policy: " + name};
        case Reason::no_such_identity:
            return {ProblemCode::identity_not_found, "no such identity: " + name};
        case Reason::no_such_token:
            return {ProblemCode::token_not_found, "no access token has this ID"};
        case Reason::policy_in_use:
            return refusal_with("policy-in-use", "the policy is in use by the identity " + name +
                                                     "; remove it from that identity first");
        case Reason::certificate_taken:
            return refusal_with("certificate-taken",
                                "the certificate is already assigned to the identity " + name + "");
        case Reason::token_taken:
            return refusal_with("token-taken",
                                "the generated token ID is already in use; retry the request");
        case Reason::built_in:
            return refusal_with(
                "built-in",
                name == statemachine::anonymous_name
                    ? "the built-in identity 'anonymous' cannot be deleted, have access "
                      "tokens or certificates, or be an administrator"
                    : "the name 'socket' is reserved for administrators who connect "
                      "over the Unix socket");
        case Reason::no_such_issuer:
            return {ProblemCode::issuer_not_found, "no such issuer: " + name};
        case Reason::issuer_changed:
            return {ProblemCode::rights_changed,
                    "the issuer was changed while the JWT was being verified; nothing was done"};
        case Reason::operator_from_claim:
            return refusal_with("operator-from-claim",
                                "a name that is built from a claim cannot select an administrator; "
                                "name the identity in the issuer's rule");
        case Reason::not_rotatable:
            return refusal_with("not-rotatable",
                                "only an access token that the request presents can be rotated, "
                                "and not a join token or a token from a sign-in");
        case Reason::last_operator:
            break;
    }
    return refusal_with(
        "last-operator",
        "this change would leave no administrator with a certificate or a non-expiring "
        "access token; create one first");
}

}  // namespace gavel::api
