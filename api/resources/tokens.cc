// These handlers manage access tokens and the invitations of joining members.

#include <chrono>
#include <utility>

#include "api/access/documents.h"
#include "api/durations.h"
#include "api/resources/access_change.h"
#include "api/resources/resources.h"
#include "api/resources/token_clock.h"
#include "api/write/deduplication.h"
#include "api/write/write.h"
#include "base/duration.h"
#include "base/exhaustive.h"
#include "base/hex.h"
#include "statemachine/access/token_changes.h"

namespace gavel::api {
namespace {

constexpr std::chrono::milliseconds invitation_ttl = std::chrono::hours(1);
constexpr std::chrono::milliseconds default_rotation_grace = std::chrono::minutes(10);

std::optional<statemachine::TokenId> parse_token_id(std::string_view text) {
    return text.size() == 16 ? parse_hex(text) : std::nullopt;
}

std::optional<Problem> parse_token_field(const JsonField& field, statemachine::AddToken& into) {
    static_assert(fields_of<statemachine::AddToken> == 6);
    if (field.name != "identity" && field.name != "note" && field.name != "ttl") {
        return bad_field(field.name, "unknown field; valid fields: identity, ttl, note");
    }
    if (field.kind != JsonField::Kind::text) {
        return bad_field(field.name, field.name == "ttl" ? "must be a duration such as \"720h\""
                                                         : "must be a string");
    }
    if (field.name == "ttl") {
        const auto ttl =
            read_duration(field.text, std::chrono::milliseconds(statemachine::token_ttl_ms_max));
        if (!ttl || ttl->value < std::chrono::seconds(1)) {
            return bad_field("ttl", "must be a duration from 1s to 10 years, such as 720h");
        }
        into.ttl = ttl->value.count();
        return std::nullopt;
    }
    const bool is_note = field.name == "note";
    std::string text = tls::redact_secrets(field.text);
    const auto invalid = is_note ? check_label(text) : check_access_name(text);
    if (invalid) return bad_field(field.name, invalid->why);
    (is_note ? into.note : into.identity) = std::move(text);
    return std::nullopt;
}

// Executes a change that creates the token. The response names its owner in the field
// `owner_field`. Only the first response contains the secret, because it is never stored.
template <class Change>
void issue_token(const CallPtr& call, Change change, std::string_view owner_field,
                 const std::string& owner) {
    const std::string token = tls::make_token();
    const tls::TokenDigest proof = tls::digest_token(token).value();
    change.id = proof.id;
    change.digest = proof.digest_text();
    call->auth.subject = "token " + hex(proof.id) + " for " + owner;
    execute(call, statemachine::ChangeAccess{std::move(change)},
            [id = proof.id, token, owner_field, owner](const CallPtr& back,
                                                       const core::Executed& executed) {
                const auto* changed = std::get_if<statemachine::AccessChanged>(&executed.outcome);
                if (changed == nullptr) return respond(back, refusal(*back, executed));
                const bool is_first = changed->token == id;
                if (!is_first) back->auth.subject = "token " + hex(changed->token) + " again";
                JsonWriter json;
                json.open('{').text("id", hex(changed->token));
                if (is_first) json.text("token", token);
                json.text(owner_field, owner);
                auto response =
                    json_response(is_first ? 201 : 200,
                                  json.number("revision", executed.revision).close('}').take());
                response.add("Cache-Control", "no-store");
                back->respond(std::move(response));
            });
}

Result<std::chrono::milliseconds, Problem> parse_rotation_grace(std::string_view body) {
    if (body.empty()) return default_rotation_grace;
    const auto fields = parse_json_object(body);
    if (!fields) return Problem{ProblemCode::malformed_body, "the body " + fields.error().why};
    for (const JsonField& field : *fields) {
        if (field.name != "grace")
            return bad_field(field.name, "unknown field; valid fields: grace");
    }
    if (fields->empty()) return default_rotation_grace;
    return duration_field(fields->front(), {},
                          std::chrono::milliseconds(statemachine::rotation_grace_ms_max));
}

void write_token(JsonWriter& json, const statemachine::AccessToken& token,
                 const TokenClock& clock) {
    static_assert(fields_of<statemachine::AccessToken> == 11);
    json.open('{').text("id", hex(token.id));
    token.invites.empty() ? json.text("identity", token.identity)
                          : json.text("invites", token.invites);
    json.text("note", token.note).text("created_at", format_time(token.created_at));
    if (token.expires_at != 0) json.text("expires_in", format_duration(clock.time_left(token)));
    if (token.used_at != 0) json.text("used_at", format_time(token.used_at));
    if (token.origin)
        json.text("issuer", token.origin->issuer).text("subject", token.origin->subject);
    if (token.replaces != 0) json.text("replaces", hex(token.replaces));
    json.close('}');
}

}  // namespace

void create_token(const CallPtr& call) {
    const auto fields = parse_json_object(call->request.body);
    if (!fields)
        return respond(call, {ProblemCode::malformed_body, "the body " + fields.error().why});
    statemachine::AddToken change;
    for (const JsonField& field : *fields) {
        if (const auto problem = parse_token_field(field, change)) return respond(call, *problem);
    }
    if (change.identity.empty()) return respond(call, bad_field("identity", "is required"));
    issue_token(call, change, "identity", change.identity);
}

void rotate_token(const CallPtr& call) {
    using statemachine::AccessRefused;
    if (const auto problem = validate_idempotency_key(*call)) return respond(call, *problem);
    const auto grace = parse_rotation_grace(call->request.body);
    if (!grace) return respond(call, grace.error());
    const auto access_state = call->services.gateway.access();
    if (call->services.gateway.level() < statemachine::tenant_level)
        return respond_to_failure(call, {core::Failure::Kind::needs_level});
    if (!access_state->is_on())
        return respond(call, problem_of(AccessRefused{AccessRefused::Reason::off}));
    // The route needs no right, so this check keeps other callers from writing to the log.
    const auto token = rotatable_token(*access_state, call->auth.principal.caller);
    if (token == nullptr)
        return respond(call, problem_of(AccessRefused{AccessRefused::Reason::not_rotatable}));
    issue_token(call, statemachine::RotateToken{.grace = grace->count()}, "identity",
                token->identity);
}

void invite_member(const CallPtr& call) {
    const auto fields = parse_json_object(call->request.body);
    if (!fields)
        return respond(call, {ProblemCode::malformed_body, "the body " + fields.error().why});
    if (fields->size() != 1 || fields->front().name != "name") {
        return respond(call, bad_field("name", "is required and must be the only field"));
    }
    const std::string& name = fields->front().text;
    if (const auto invalid = check_member_name(name))
        return respond(call, bad_field("name", invalid->why));
    issue_token(call, statemachine::AddToken{.invites = name, .ttl = invitation_ttl.count()},
                "invites", name);
}

void list_tokens(const CallPtr& call) {
    const auto paging = page(*call);
    if (!paging) return respond(call, paging.error());
    const auto after = parse_token_id(paging->after);
    if (!paging->after.empty() && !after) return respond(call, foreign_cursor());
    read(
        call,
        [&gateway = call->services.gateway](const statemachine::Machine& state) {
            return read_token_clock(state, gateway.time());
        },
        [after, limit = paging->limit](const Call& back, const TokenClock& read) {
            const auto* identity = back.parameters.find("identity");
            const auto& tokens = read.access_state->tokens;
            JsonWriter json;
            json.open('{').number("revision", back.revision).key("tokens").open('[');
            std::size_t count = 0;
            statemachine::TokenId last = 0;
            for (auto at = after ? tokens.upper_bound(*after) : tokens.begin(); at != tokens.end();
                 ++at) {
                if (identity != nullptr && at->second->identity != *identity) continue;
                if (count++ == limit) return end_page(json, back, hex(last));
                write_token(json, *at->second, read);
                last = at->first;
            }
            return end_page(json, back, "");
        });
}

void revoke_token(const CallPtr& call) {
    const auto id = parse_token_id(call->name);
    if (!id)
        return respond(call,
                       {ProblemCode::token_not_found,
                        "the ID of an access token is the 16 hexadecimal digits after gavel_"});
    change_access(call, statemachine::RemoveToken{*id});
}

}  // namespace gavel::api
