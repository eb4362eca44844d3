// These handlers manage access tokens and the invitations of joining members.

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/access/documents.h"
#include "api/durations.h"
#include "api/resources/access_change.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/duration.h"
#include "base/exhaustive.h"
#include "base/hex.h"
#include "statemachine/clocks.h"

namespace gavel::api {
namespace {

constexpr std::chrono::milliseconds invitation_ttl = std::chrono::hours(1);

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

// Only the first response contains the secret, because it is never stored.
void add_token(const CallPtr& call, statemachine::AddToken change) {
    const std::string token = tls::make_token();
    const tls::TokenDigest proof = tls::digest_token(token).value();
    change.id = proof.id;
    change.digest = proof.digest_text();
    call->auth.subject = "token " + hex(proof.id) + " for " + change.identity + change.invites;
    execute(call, statemachine::ChangeAccess{change},
            [change, token](const CallPtr& back, const core::Executed& executed) {
                const auto* changed = std::get_if<statemachine::AccessChanged>(&executed.outcome);
                if (changed == nullptr) return respond(back, refusal(*back, executed));
                const bool is_first = changed->token == change.id;
                if (!is_first) back->auth.subject = "token " + hex(changed->token) + " again";
                JsonWriter json;
                json.open('{').text("id", hex(changed->token));
                if (is_first) json.text("token", token);
                change.invites.empty() ? json.text("identity", change.identity)
                                       : json.text("invites", change.invites);
                auto response =
                    json_response(is_first ? 201 : 200,
                                  json.number("revision", executed.revision).close('}').take());
                response.add("Cache-Control", "no-store");
                back->respond(std::move(response));
            });
}

struct TokenListing {
    statemachine::Ptr<statemachine::AccessState> access_state{};
    statemachine::TimeMs age_clock{};  // It is extrapolated to the current time.
};

TokenListing read_tokens(const statemachine::Machine& state, statemachine::TimeMs now) {
    // While a token can expire, the leader proposes a command at least this often.
    constexpr statemachine::DurationMs elapsed_max = 60'000;
    const auto elapsed =
        std::clamp<statemachine::DurationMs>(now - state.globals().time, 0, elapsed_max);
    return {state.access(), age_clock(state.globals()) + elapsed};
}

void write_token(JsonWriter& json, const statemachine::AccessToken& token,
                 statemachine::TimeMs age_clock) {
    static_assert(fields_of<statemachine::AccessToken> == 9);
    json.open('{').text("id", hex(token.id));
    token.invites.empty() ? json.text("identity", token.identity)
                          : json.text("invites", token.invites);
    json.text("note", token.note).text("created_at", format_time(token.created_at));
    if (token.expires_at != 0) {
        const std::chrono::milliseconds left(
            std::max<std::int64_t>(token.expires_at - age_clock, 0));
        json.text("expires_in", format_duration(left));
    }
    if (token.used_at != 0) json.text("used_at", format_time(token.used_at));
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
    add_token(call, std::move(change));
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
    add_token(call, {.invites = name, .ttl = invitation_ttl.count()});
}

void list_tokens(const CallPtr& call) {
    const auto paging = page(*call);
    if (!paging) return respond(call, paging.error());
    const auto after = parse_token_id(paging->after);
    if (!paging->after.empty() && !after) return respond(call, foreign_cursor());
    read(
        call,
        [&gateway = call->services.gateway](const statemachine::Machine& state) {
            return read_tokens(state, gateway.time());
        },
        [after, limit = paging->limit](const Call& back, const TokenListing& read) {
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
                write_token(json, *at->second, read.age_clock);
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
