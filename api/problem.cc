#include "api/problem.h"

#include "api/access/permission_names.h"
#include "api/json/json.h"
#include "api/numbers.h"
#include "api/run_state.h"
#include "base/exhaustive.h"
#include "base/invariant.h"
#include "core/membership/refusals.h"
#include "statemachine/access/access_state.h"
#include "statemachine/limits.h"
#include "tls/token.h"

#include <algorithm>
#include <array>

namespace gavel::api {
namespace {

using Code = ProblemCode;

// Returns further members of a problem, from JSON fields that no object encloses.
std::string members_of(JsonWriter& fields) { return ',' + fields.take(); }

Problem problem_for(const statemachine::LockHeld& outcome) {
    static_assert(fields_of<statemachine::LockHeld> == 5);
    const std::uint64_t count = outcome.holder != 0 ? outcome.others + 1 : 0;
    JsonWriter json;
    json.key("holders").open('[');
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
        detail += "no longer held, reserved for an earlier waiter, or paused after a restore";
    }
    return {Code::lock_held, std::move(detail), members_of(json)};
}

// "session s4, which waits for b behind s5, which waits for a behind s4".
Problem problem_for(const statemachine::Deadlock& outcome) {
    static_assert(fields_of<statemachine::Deadlock> == 2);
    static_assert(fields_of<statemachine::Deadlock::Wait> == 2);
    JsonWriter json;
    json.key("cycle").open('[');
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

Problem problem_for(const statemachine::LockRefused& outcome) {
    static_assert(fields_of<statemachine::LockRefused> == 3);
    using Reason = statemachine::LockRefused::Reason;
    JsonWriter json;
    json.text("lock", outcome.lock);
    const auto problem = [&](ProblemKind code, const std::string& why) {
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
        case Reason::run:
            return problem(Code::mode_mismatch,
                           "the session already holds or waits for " + outcome.lock +
                               " with other values of once, every, offset or attempts; release it "
                               "first");
        case Reason::held:
            break;
    }
    return problem(Code::already_held,
                   "the session already holds " + outcome.lock +
                       ", but did not acquire all the requested locks together");
}

Problem problem_for(const statemachine::RunRefused& outcome) {
    static_assert(fields_of<statemachine::RunRefused> == 5);
    const std::string label = "the label '" + outcome.label + "'";
    JsonWriter json;
    json.text("label", outcome.label);
    if (outcome.reason == statemachine::RunRefused::Reason::label_too_old) {
        return {Code::label_too_old,
                label +
                    " may have run already, because it is not above the labels whose records were "
                    "discarded; use labels that increase, such as dates",
                members_of(json)};
    }
    json.number("token", outcome.token);
    write_run_state(json, outcome.state, outcome.exit_code);
    return {Code::already_run,
            outcome.state == statemachine::RunState::succeeded
                ? "a run of " + label + " has succeeded"
                : "all attempts of " + label + " have been started",
            members_of(json)};
}

Problem problem_for(const statemachine::NotHolder& outcome) {
    static_assert(fields_of<statemachine::NotHolder> == 2);
    if (outcome.sharing > 0) {
        return {Code::not_holder,
                std::to_string(outcome.sharing) +
                    " sessions share this fencing token; specify the session as well"};
    }
    if (outcome.holder == 0) return {Code::not_holder, "the lock is not held"};
    return {Code::not_holder, "session " + session_id(outcome.holder) + " holds the lock"};
}

Problem problem_for(const statemachine::MembersRefused& outcome) {
    static_assert(fields_of<statemachine::MembersRefused> == 2);
    if (outcome.reason == statemachine::MembersRefused::Reason::no_such_member) {
        return {Code::member_not_found, core::refusal_text(outcome)};
    }
    return {Code::members_refused, core::refusal_text(outcome),
            ",\"reason\":\"" + std::string(core::reason_code(outcome.reason)) + '"'};
}

Problem problem_for(const statemachine::RollBackRefused& outcome) {
    static_assert(fields_of<statemachine::RollBackRefused> == 3);
    using Reason = statemachine::RollBackRefused::Reason;
    const std::string key_member = members_of(JsonWriter().text("key", outcome.key));
    switch (outcome.reason) {
        case Reason::compacted:
            return compacted(outcome.key, outcome.oldest);
        case Reason::future:
            return {Code::future_revision, "to_revision is newer than the current revision"};
        case Reason::changed:
            return {Code::precondition_failed,
                    "'" + outcome.key +
                        "' has changed since the revision in if_as_at; nothing was done",
                    key_member};
        case Reason::ephemeral:
            return {Code::key_is_ephemeral,
                    "'" + outcome.key +
                        "' has or had a session or a TTL, so a rollback cannot change it",
                    key_member};
        case Reason::unmatched:
            return {Code::key_not_found,
                    "the exception '" + outcome.key + "' matches no key of the rollback"};
        case Reason::too_many_keys:
            return {Code::rollback_too_large,
                    "the rollback would change more than 20000 keys (10000 below format level 9) "
                    "or examine more than 100000; use a longer prefix"};
        case Reason::too_large:
            break;
    }
    return {Code::rollback_too_large,
            "the rollback would restore more than 16 MiB of values (4 MiB with names and labels "
            "below format level 9); use a longer prefix"};
}

Problem problem_for(const statemachine::LimitReached& outcome) {
    static_assert(fields_of<statemachine::LimitReached> == 1);
    using What = statemachine::LimitReached::What;
    struct Limit {
        What what{};
        std::string_view name{};
        std::string_view subject{};
        std::string_view advice{};
    };
    static constexpr auto limits = std::to_array<Limit>({
        {What::sessions, "sessions", "sessions"},
        {What::locks, "locks", "held locks"},
        {What::locks_per_session, "locks_per_session", "locks per session"},
        {What::waiters, "waiters", "waiting clients"},
        {What::keys, "keys", "keys"},
        {What::key_bytes, "key_bytes", "the total size of keys and values"},
        {What::idempotency_keys, "idempotency_keys", "idempotency keys"},
        {What::keys_per_session, "keys_per_session", "ephemeral keys per session"},
        {What::quotas, "quotas", "quotas"},
        {What::schemas, "schemas", "schemas"},
        {What::policies, "policies", "policies"},
        {What::identities, "identities", "identities"},
        {What::tokens, "tokens", "tokens"},
        {What::invitations, "invitations", "invitations"},
        {What::own_sessions, "identity_sessions", "sessions"},
        {What::own_idempotency_keys, "identity_idempotency_keys", "idempotency keys"},
        {What::own_waits, "identity_waits", "pending lock requests"},
        {What::own_locks, "identity_locks", "held locks or jobs"},
        {What::own_lock_bytes, "identity_lock_bytes",
         "the size of the names and metadata of sessions and locks"},
        {What::own_lock_delays, "identity_lock_delays", "lock-delays"},
        {What::own_clients, "identity_clients", "client IDs of sequenced idempotency keys"},
        {What::own_tokens, "identity_tokens", "access tokens"},
        {What::issuers, "issuers", "issuers"},
        {What::tags, "tags", "tags"},
        {What::tagged_bytes, "tagged_bytes", "the total size of all tags"},
        {What::staged_bytes, "staged_bytes", "the total size of the applies in progress"},
        {What::staged_time, "staged_time", "the duration of one apply"},
        {What::jobs, "jobs", "jobs", "; forget retired jobs"},
    });
    static_assert(is_last_enumerator<static_cast<What>(limits.size() - 1)>,
                  "every limit has its row");
    const Limit& limit = *std::ranges::find(limits, outcome.what, &Limit::what);
    const std::string subject(limit.subject);
    const bool is_storage = limit.what == What::keys || limit.what == What::key_bytes ||
                            limit.what == What::tags || limit.what == What::tagged_bytes ||
                            limit.what == What::jobs;
    return {is_storage ? Code::storage_limit_reached : Code::limit_reached,
            limit.name.starts_with("identity_")
                ? "the caller's identity has reached its limit on " + subject
                : "the limit on " + subject + " has been reached" + std::string(limit.advice),
            members_of(JsonWriter().text("limit", limit.name))};
}

Problem problem_for(const statemachine::IdempotencyKeyExpired& expired) {
    static_assert(fields_of<statemachine::IdempotencyKeyExpired> == 1);
    return {Code::idempotency_key_expired,
            "the write was not executed now, but an attempt older than retained_ms may have been; "
            "continue with a higher sequence number and this response's Gavel-Revision",
            ",\"retained_ms\":" + std::to_string(expired.retained)};
}

// The handler continues such a delete instead of responding.
Problem problem_for(const statemachine::PartlyDeleted&) {
    return to_problem(core::Failure{core::Failure::Kind::outcome_unknown}, false);
}

Problem problem_for(const statemachine::TooMuch& outcome) {
    static_assert(fields_of<statemachine::TooMuch> == 1);
    const statemachine::Limits limits;
    const auto problem = [](std::string detail, std::string_view limit, std::uint64_t most) {
        return Problem{
            Code::too_much_at_once, std::move(detail),
            ",\"limit\":\"" + std::string(limit) + "\",\"most\":" + std::to_string(most)};
    };
    using What = statemachine::TooMuch::What;
    switch (outcome.what) {
        case What::keys_deleted:
            return problem("the request would delete more than " +
                               std::to_string(limits.deleted_at_once) +
                               " keys (a key counts once for every 400 bytes of its name); delete "
                               "the tree on its own and without atomic, or by longer prefixes",
                           "keys_deleted", limits.deleted_at_once);
        case What::bytes_compared:
            return problem(
                "the values to compare as JSON exceed 4 MiB; compare their revisions instead",
                "bytes_compared", limits.compared_at_once);
        case What::tree_size:
            return problem(
                "the tree has more than 10000 keys (a key counts once for every 400 bytes of its "
                "name) or more than 16 MiB of values; split it by longer prefixes",
                "tree_keys", limits.tree_keys);
        case What::tree_names:
            return problem(
                "the prefix would have more than 100000 keys, including deleted ones in the "
                "history, which is more than a rollback examines; use a longer prefix",
                "tree_names", limits.rolled_back_looked_at);
        case What::undo_size:
            return problem(
                "one rollback could not undo the apply, because it would change more than 20000 "
                "keys or replace more than 16 MiB; use a longer prefix, or delete old keys first",
                "undo_bytes", limits.tree_bytes);
        case What::bytes_got:
            break;
    }
    return problem("the values to read exceed 4 MiB; read fewer keys in one transaction",
                   "bytes_got", limits.got_at_once);
}

Problem problem_for(const statemachine::TagRefused& outcome) {
    static_assert(fields_of<statemachine::TagRefused> == 3);
    const std::string tag = "the tag '" + outcome.name + "' of '" + outcome.prefix + "'";
    if (outcome.reason == statemachine::TagRefused::Reason::exists)
        return {Code::tag_exists, tag + " exists; choose another name, or replace it"};
    return {Code::kept_by_tag,
            tag + " keeps an old value of the key; nothing was erased; remove the tag first"};
}

Problem problem_for(const statemachine::QuotaExceeded& outcome) {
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

Problem problem_for(const statemachine::SessionNotFound& outcome) {
    static_assert(fields_of<statemachine::SessionNotFound> == 1);
    return {Code::session_not_found,
            "session " + session_id(outcome.session) +
                " has expired, was closed, was asked to release its locks, or never existed"};
}

Problem problem_for(const statemachine::PreconditionFailed& outcome) {
    static_assert(fields_of<statemachine::PreconditionFailed> == 1);
    const std::string revision = std::to_string(outcome.present);
    return {Code::precondition_failed,
            outcome.present == 0 ? "the key does not exist" : "the key is at revision " + revision,
            ",\"revision\":" + revision};
}

Problem problem_for(const statemachine::StaleToken& outcome) {
    static_assert(fields_of<statemachine::StaleToken> == 1);
    const std::string token = std::to_string(outcome.live);
    return {Code::stale_token,
            outcome.live == 0 ? "the lock is not held" : "the current fencing token is " + token,
            ",\"token\":" + token};
}

Problem problem_for(const statemachine::EpochMismatch& outcome) {
    static_assert(fields_of<statemachine::EpochMismatch> == 1);
    return {Code::epoch_mismatch, core::refusal_text(outcome),
            ",\"epoch\":" + std::to_string(outcome.present)};
}

Problem problem_for(const statemachine::LockQueued& outcome) {
    return problem_for(statemachine::LockHeld{.position = outcome.position});
}

Problem problem_for(const statemachine::RuleNotFound&) {
    return {Code::not_found, "nothing is configured for this prefix"};
}

Problem problem_for(const statemachine::KeyNotFound&) {
    return {Code::key_not_found, "the key does not exist"};
}

Problem problem_for(const statemachine::SchemaChanged&) {
    return {Code::schema_changed,
            "the schema changed repeatedly while the value was being validated; nothing was done"};
}

Problem problem_for(const statemachine::StorageFull&) {
    return {Code::storage_full,
            "a member does not have enough disk space or memory to store more data; check its "
            "alarms. Deletes and writes of smaller values still succeed"};
}

Problem problem_for(const statemachine::IdempotencyKeyReused&) {
    return {Code::idempotency_key_reused,
            "the method, target, body, Content-Type, Gavel-Lock or a condition differs from the "
            "first request with this Idempotency-Key"};
}

Problem problem_for(const statemachine::RequestTooOld&) {
    return {Code::request_too_old,
            "the request was delayed for too long and was not applied; retry it"};
}

Problem problem_for(const statemachine::Denied& outcome) { return problem_of(outcome, {}); }
Problem problem_for(const statemachine::AccessRefused& outcome) { return problem_of(outcome); }

Problem problem_for(const statemachine::Success auto&) {
    invariant_broken("an outcome fits its command", __FILE__, __LINE__);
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

Problem compacted(std::string_view key, statemachine::Revision oldest) {
    JsonWriter json;
    json.number("oldest_revision", oldest);
    if (!key.empty()) json.text("key", key);
    const std::string what =
        key.empty() ? "the key history" : "the history of '" + std::string(key) + "'";
    return {Code::compacted,
            what + " is available only from revision " + std::to_string(oldest) + " onwards",
            members_of(json)};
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
    const ProblemKind& kind = problem.code;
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
        case core::Failure::Kind::not_ready:
            return {Code::not_ready,
                    "the cluster has yet to raise its format level, which needs a quorum and a "
                    "leader of this version; nothing was done"};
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
    // A refusal without an overload does not compile.
    return std::visit([](const auto& each) { return problem_for(each); }, outcome);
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
    return {ProblemCode::forbidden, std::move(detail), members_of(json)};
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
                                "the certificate is already assigned to the identity " + name);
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
                                "and not a join token, a token from a sign-in, or a token whose "
                                "successor is already in use");
        case Reason::policy_granted:
            return refusal_with("policy-in-use", "the issuer " + name +
                                                     " grants the policy; remove that grant first");
        case Reason::is_person:
            return refusal_with("is-person",
                                name +
                                    " is a person, who gets policies and access tokens only by "
                                    "signing in; change the grants of the issuer instead");
        case Reason::name_taken:
            return refusal_with("name-taken",
                                "the name " + name +
                                    " belongs to another subject (sub); an administrator can free "
                                    "it with 'gavel identity rm'");
        case Reason::too_many_policies:
            return refusal_with(
                "too-many-policies",
                "the issuer's grants give " + name + " more than " +
                    std::to_string(statemachine::listed_per_identity_max) +
                    " policies; an administrator must combine policies or remove grants");
        case Reason::outdated_jwt:
            return refusal_with("outdated-jwt",
                                "a newer JWT has given " + name + " other policies; get a new JWT");
        case Reason::last_operator:
            break;
    }
    return refusal_with(
        "last-operator",
        "this change would leave no administrator with a certificate or a non-expiring "
        "access token; create one first");
}

}  // namespace gavel::api
