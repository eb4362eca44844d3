// These handlers manage access tokens and the invitations of joining members, and exchange a JWT
// for an access token.

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "api/access/authorisation.h"
#include "api/access/documents.h"
#include "api/durations.h"
#include "api/request_input.h"
#include "api/resources/access_documents.h"
#include "api/resources/holders.h"
#include "api/resources/resources.h"
#include "api/signin/jwt.h"
#include "api/signin/key_refresher.h"
#include "api/signin/person_name.h"
#include "api/text.h"
#include "api/write/deduplication.h"
#include "api/write/write.h"
#include "base/duration.h"
#include "base/exhaustive.h"
#include "base/hex.h"
#include "statemachine/access/access_state.h"
#include "statemachine/access/tokens.h"
#include "statemachine/clocks.h"
#include "statemachine/machine.h"
#include "tls/token.h"

namespace gavel::api {
namespace {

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
TokenClock read_token_clock(const statemachine::Machine& state, statemachine::TimeMs now) {
    // While a token can expire, the leader proposes a command at least this often.
    constexpr statemachine::DurationMs elapsed_max = 60'000;
    const auto elapsed =
        std::clamp<statemachine::DurationMs>(now - state.globals().time, 0, elapsed_max);
    return {state.access(), age_clock(state.globals()) + elapsed};
}

constexpr std::chrono::milliseconds invitation_ttl = std::chrono::hours(1);
constexpr std::chrono::milliseconds default_rotation_grace = std::chrono::minutes(10);

std::optional<statemachine::TokenId> parse_token_id(std::string_view text) {
    return text.size() == 16 ? parse_hex(text) : std::nullopt;
}

// A secret that was pasted into the field by mistake is neither stored nor quoted.
as::Custom redacted_into(std::string& target, NameCheck check) {
    return [&target, check](const JsonField& field) -> FieldFault {
        if (field.kind != JsonField::Kind::text) return Unfit{"must be a string"};
        target = tls::redact_secrets(field.text);
        return check(target);
    };
}

as::Custom token_ttl_into(statemachine::DurationMs& target) {
    return [&target](const JsonField& field) -> FieldFault {
        if (field.kind != JsonField::Kind::text)
            return Unfit{"must be a duration such as \"720h\""};
        const auto ttl =
            read_duration(field.text, std::chrono::milliseconds(statemachine::token_ttl_ms_max));
        if (!ttl || ttl->value < std::chrono::seconds(1))
            return Unfit{"must be a duration from 1s to 10 years, such as 720h"};
        target = ttl->value.count();
        return std::nullopt;
    };
}

// Executes a change that creates the token. The response names its owner in the field
// `owner_field`. Only the first response contains the secret, because it is never stored.
template <class Change>
void issue_token(const CallPtr& call, Change change, std::string_view owner_field,
                 const std::string& owner, const std::string& token = tls::make_token()) {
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

std::string make_successor(const statemachine::AccessState& access_state,
                           statemachine::TokenId presented) {
    using statemachine::rotated_id_bits;
    statemachine::TokenId id = presented;
    while (id == 0 || access_state.tokens.contains(id))
        id = (presented & ~rotated_id_bits) | (tls::make_token_id() & rotated_id_bits);
    std::string token = tls::make_token();
    return token.replace(token.find('_') + 1, hex(id).size(), hex(id));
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

void reject_jwt(const CallPtr& call, std::string detail) {
    deny_request(call, {.code = ProblemCode::invalid_jwt,
                        .detail = std::move(detail),
                        .fields = "WWW-Authenticate: Bearer realm=\"gavel\"\r\n"});
}

// Takes one sign-in through its steps, in the order of the methods below. It writes to the log only
// if the JWT is valid, and either gets a new token or ends a person's access. It is owned by the
// callback of the step that is in progress, and used only on the call's HTTP thread.
class SignInExchange : public std::enable_shared_from_this<SignInExchange> {
public:
    SignInExchange(CallPtr call, signin::Jwt jwt) : call_(std::move(call)), jwt_(std::move(jwt)) {}

    // The read is linearizable, so that a new key works and a revoked token is not returned.
    void read_state() {
        query(
            call_, {.timeout = call_->services.options.request_timeout},
            [&gateway = call_->services.gateway](const statemachine::Machine& state) {
                return State{read_token_clock(state, gateway.time()), state.limits(),
                             state.globals().level};
            },
            [self = shared_from_this()](const CallPtr& call, const State& state, std::uint64_t) {
                const auto late = Clock::now() + call->services.options.request_timeout / 2;
                call->services.mailbox.in_turn(
                    verification_cost, [self, state, late] { self->take_turn(state, late); });
            });
    }

private:
    using Clock = std::chrono::steady_clock;
    using Reason = statemachine::AccessRefused::Reason;
    struct State {
        TokenClock tokens{};
        statemachine::Limits limits{};
        statemachine::FormatLevel level{};
    };

    // Any client can ask for a verification, so it waits its turn like a response of this size.
    static constexpr std::size_t verification_cost = 128 << 10;
    static constexpr unsigned attempts_max = 4;

    // Without these checks, clients that send a JWT and disconnect would grow the queue without
    // bound.
    void take_turn(const State& state, Clock::time_point late) {
        if (call_->is_gone()) return;
        if (Clock::now() < late) return verify(state);
        respond(call_,
                {ProblemCode::overloaded, "too many sign-ins are in progress; nothing was done"});
    }

    void verify(const State& state) {
        const statemachine::AccessState& access_state = *state.tokens.access_state;
        if (!access_state.is_on())
            return respond(call_, problem_of(statemachine::AccessRefused{Reason::off}));
        const statemachine::TimeMs now = call_->services.gateway.time();
        if (auto withdrawal = signin::withdrawal_by(jwt_, access_state, now))
            return withdraw(*std::move(withdrawal));
        auto verified = signin::verify_jwt(jwt_, access_state, now);
        if (!verified) {
            if (verified.error() <= signin::JwtFault::wrong_issuer && awaits_keys(access_state)) {
                return respond(call_, {ProblemCode::overloaded,
                                       "the issuer's keys are being refreshed; nothing was done"});
            }
            // Claims without a valid signature must not enter the audit log.
            if (verified.error() > signin::JwtFault::unverified)
                call_->auth.subject = jwt_.subject + " from " + jwt_.issuer;
            return reject_jwt(call_, describe(verified.error()));
        }

        change_ = *std::move(verified);
        change_.id = tls::make_token_id();
        change_.digest =
            tls::digest_token(tls::derive_token(change_.id, jwt_.text)).value().digest_text();
        change_.is_renewal =
            state.level >= statemachine::one_holder_level && is_renewal(access_state);
        const statemachine::Outcome planned =
            plan_sign_in(access_state, state.tokens.age_clock, state.limits, state.level, change_);
        const auto* changed = std::get_if<statemachine::AccessChanged>(&planned);
        if (changed == nullptr) return refuse(planned);
        if (changed->created)
            return submit(std::chrono::milliseconds(
                access_state.issuers.at(change_.origin.issuer)->token_ttl));
        grant(changed->token, state.tokens.time_left(*access_state.token(changed->token)));
    }

    // Afterwards the sign-in starts again, because another issuer may accept the JWT.
    void withdraw(statemachine::WithdrawPerson withdrawal) {
        if (++attempts_ > attempts_max)
            return reject_jwt(call_, describe(signin::JwtFault::no_rule));
        submit_follow_up(
            call_, statemachine::ChangeAccess{std::move(withdrawal)},
            [self = shared_from_this()](const CallPtr& call, const core::SubmitResult& result) {
                if (const auto* failure = std::get_if<core::Failure>(&result))
                    return respond(call, to_problem(*failure, true));
                self->read_state();
            });
    }

    // The platform may have begun to sign with a new key. Clients repeat the request meanwhile.
    bool awaits_keys(const statemachine::AccessState& used) const {
        const auto& refresher = call_->services.options.access.key_refresher;
        bool awaits = false;
        for (const auto& [name, issuer] : used.issuers) {
            if (issuer->issuer != jwt_.issuer || issuer->keys_url.empty()) continue;
            if (refresher != nullptr && refresher->request(name)) awaits = true;
            // A refresh may also have finished since the state was read.
            const auto latest = call_->services.gateway.access();
            if (latest->issuers.contains(name) && latest->issuers.at(name)->keys != issuer->keys)
                awaits = true;
        }
        return awaits;
    }

    // A workload's JWT may have changed since its last sign-in, so only its token identifies it.
    bool is_renewal(const statemachine::AccessState& access_state) const {
        const Credentials presented{.has_authorization = true, .token = call_->auth.renewed_token};
        const auto token = identify(access_state, presented).sign_in_token;
        return token != nullptr && token->identity == change_.identity &&
               token->origin->issuer == change_.origin.issuer;
    }

    void submit(std::chrono::milliseconds ttl) {
        // The command needs no idempotency key, because a repeat finds the token of the first.
        submit_follow_up(call_, statemachine::ChangeAccess{change_},
                         [self = shared_from_this(), ttl](const CallPtr& call,
                                                          const core::SubmitResult& result) {
                             if (const auto* failure = std::get_if<core::Failure>(&result))
                                 return respond(call, to_problem(*failure, true));
                             self->on_executed(std::get<core::Executed>(result).outcome, ttl);
                         });
    }

    void on_executed(const statemachine::Outcome& outcome, std::chrono::milliseconds ttl) {
        const auto* changed = std::get_if<statemachine::AccessChanged>(&outcome);
        if (changed == nullptr) return refuse(outcome);
        if (changed->created) return grant(changed->token, ttl);
        // A concurrent sign-in with the same JWT came first. Its token has over half its TTL left.
        const auto token = call_->services.gateway.access()->token(changed->token);
        const std::chrono::milliseconds age(
            token != nullptr ? call_->services.gateway.time() - token->created_at : 0);
        grant(changed->token, std::clamp(ttl - age, ttl / 2, ttl));
    }

    void refuse(const statemachine::Outcome& outcome) {
        call_->auth.subject = change_.origin.subject + " from " + change_.origin.issuer;
        if (std::holds_alternative<statemachine::LimitReached>(outcome))
            return deny_request(call_, to_problem(outcome));
        const auto* refused = std::get_if<statemachine::AccessRefused>(&outcome);
        if (refused == nullptr) return respond(call_, to_problem(outcome));
        const std::string mapping = "the JWT maps to the identity " + change_.identity;
        switch (refused->reason) {
            case Reason::no_such_identity:
                return reject_jwt(call_, mapping + ", which does not exist");
            case Reason::built_in:
            case Reason::operator_from_claim:
                return reject_jwt(call_, mapping +
                                             ", but a name from a claim cannot select an "
                                             "administrator or a built-in identity");
            case Reason::name_taken:
            case Reason::too_many_policies:
            case Reason::outdated_jwt:
                return reject_jwt(call_, problem_of(*refused).detail);
            default:
                break;
        }
        if (refused->reason == Reason::issuer_changed && ++attempts_ < attempts_max)
            return read_state();
        respond(call_, problem_of(*refused));
    }

    void grant(statemachine::TokenId id, std::chrono::milliseconds left) {
        call_->auth.signed_in = {change_.identity, change_.origin.issuer, change_.origin.subject};
        JsonWriter json;
        json.open('{').text("token", tls::derive_token(id, jwt_.text)).text("id", hex(id));
        json.text("identity", change_.identity).text("expires_in", format_duration(left));
        auto response =
            json_response(200, json.number("revision", call_->revision).close('}').take());
        response.add("Cache-Control", "no-store");
        call_->respond(std::move(response));
    }

    CallPtr call_;
    signin::Jwt jwt_;
    statemachine::SignIn change_;
    unsigned attempts_ = 0;
};

bool can_own_tokens(const Call& call) {
    if (!call.auth.is_enforced) return false;
    const statemachine::IdentityId id = call.auth.principal.rights->id();
    return id != statemachine::anonymous_id && id != statemachine::invited_id;
}

bool may_manage_token(const statemachine::AccessState& state, const Principal& who,
                      const statemachine::AccessToken& token) {
    return who.rights != nullptr &&
           (who.rights->is_operator() || is_own_token(state, who.caller, token));
}

void list_visible_tokens(const CallPtr& call) {
    const auto paging = page(*call);
    if (!paging) return respond(call, paging.error());
    const auto after = parse_token_id(paging->after);
    if (!paging->after.empty() && !after) return respond(call, foreign_cursor());
    RequestReader request(*call);
    const auto identity = request.text("identity", signin::check_identity_name);
    if (request.problem()) return respond(call, *request.problem());
    read(
        call,
        [&gateway = call->services.gateway](const statemachine::Machine& state) {
            return read_token_clock(state, gateway.time());
        },
        [after, identity, limit = paging->limit](const Call& back, const TokenClock& read) {
            if (identity && !read.access_state->identities.contains(*identity)) {
                using statemachine::AccessRefused;
                return problem_response(
                    back,
                    problem_of(AccessRefused{AccessRefused::Reason::no_such_identity, *identity}));
            }
            const Principal who = identify(*read.access_state, back.auth.credentials);
            const auto& tokens = read.access_state->tokens;
            JsonWriter json;
            json.open('{').number("revision", back.revision).key("tokens").open('[');
            std::size_t count = 0;
            statemachine::TokenId last = 0;
            for (auto at = after ? tokens.upper_bound(*after) : tokens.begin(); at != tokens.end();
                 ++at) {
                if (identity && at->second->identity != *identity) continue;
                if (!may_manage_token(*read.access_state, who, *at->second)) continue;
                if (count++ == limit) return end_page(json, back, hex(last));
                write_token(json, *at->second, read);
                last = at->first;
            }
            return end_page(json, back, "");
        });
}

// `now` ends all sessions of the identity, and a rule lets many subjects sign in as one identity.
std::optional<Problem> reject_ending_shared_sessions(const Call& call) {
    const Principal& who = call.auth.principal;
    if (who.sign_in_token == nullptr || who.rights->identity().person) return std::nullopt;
    RequestReader request(call);
    const bool now = request.permission("now");
    const bool is_immediate = request.take(intervention_of(call)).is_immediate;
    if (request.problem()) return request.problem();
    if (!now && !is_immediate) return std::nullopt;
    return Problem{ProblemCode::forbidden,
                   "other subjects may sign in as the identity " + who.rights->identity().name +
                       ", so only an administrator can end all of its sessions; revoke the token "
                       "without --now (now=true) and --immediately (ask_first=false)"};
}

// The route needs no right, so a request for another's token must not reach the log.
void revoke_if_own(const CallPtr& call, statemachine::TokenId id) {
    if (const auto problem = reject_ending_shared_sessions(*call))
        return deny_request(call, *problem);
    query(
        call, {.timeout = call->services.options.request_timeout},
        [](const statemachine::Machine& state) { return state.access(); },
        [id](const CallPtr& back, const auto& state, std::uint64_t) {
            const Principal who = identify(*state, back->auth.credentials);
            const auto is_own = [&](statemachine::TokenId each) {
                return may_manage_token(*state, who, *state->token(each));
            };
            if (std::ranges::any_of(rotation_chain(*state, id), is_own))
                return change_access(back, statemachine::RemoveOwnToken{id});
            using statemachine::AccessRefused;
            respond(back, problem_of(AccessRefused{AccessRefused::Reason::no_such_token}));
        });
}

void revoke_named_token(const CallPtr& call) {
    const auto id = parse_token_id(call->name);
    if (!id)
        return respond(call,
                       {ProblemCode::token_not_found,
                        "the ID of an access token is the 16 hexadecimal digits after gavel_"});
    if (!call->auth.principal.rights->is_operator()) return revoke_if_own(call, *id);
    change_access(call, statemachine::RemoveToken{*id});
}

}  // namespace

void create_token(const CallPtr& call) {
    static_assert(fields_of<statemachine::AddToken> == 6);
    statemachine::AddToken change;
    const BodyField table[] = {
        {"identity", redacted_into(change.identity, signin::check_identity_name),
         Presence::required},
        {"ttl", token_ttl_into(change.ttl)},
        {"note", redacted_into(change.note, check_label)},
    };
    const auto fields = read_body(call->request.body, table);
    if (!fields) return respond(call, fields.error());
    issue_token(call, change, "identity", change.identity);
}

void rotate_token(const CallPtr& call) {
    using statemachine::AccessRefused;
    constexpr std::chrono::milliseconds grace_max(statemachine::rotation_grace_ms_max);
    statemachine::RotateToken change{.grace = default_rotation_grace.count()};
    const BodyField table[] = {{"grace", as::Duration{change.grace, {}, grace_max}}};
    const auto fields =
        read_body(call->request.body, table, {.may_be_empty = true, .in_table_order = true});
    if (!fields) return respond(call, fields.error());
    const auto access_state = call->services.gateway.access();
    if (!access_state->is_on())
        return respond(call, problem_of(AccessRefused{AccessRefused::Reason::off}));
    // The route needs no right, so this check keeps other callers from writing to the log.
    const auto token = rotatable_token(*access_state, call->auth.principal.caller);
    if (token == nullptr)
        return respond(call, problem_of(AccessRefused{AccessRefused::Reason::not_rotatable}));
    issue_token(call, change, "identity", token->identity,
                make_successor(*access_state, token->id));
}

void invite_member(const CallPtr& call) {
    const auto fields = parse_body(call->request.body);
    if (!fields) return respond(call, fields.error());
    if (fields->size() != 1 || fields->front().name != "name")
        return respond(call, bad_field("name", "is required and must be the only field"));
    statemachine::AddToken change{.ttl = invitation_ttl.count()};
    const BodyField table[] = {{"name", as::Form{change.invites, check_member_name}}};
    if (const auto problem = read_fields(*fields, table)) return respond(call, *problem);
    issue_token(call, change, "invites", change.invites);
}

void list_tokens(const CallPtr& call) {
    const std::string* identity = call->parameters.find("identity");
    const auto& rights = call->auth.principal.rights;
    if (can_own_tokens(*call) && (identity == nullptr || *identity == rights->identity().name))
        return list_visible_tokens(call);
    require_rights(call, {{.kind = statemachine::Permission::Kind::operators}},
                   list_visible_tokens);
}

void revoke_token(const CallPtr& call) {
    if (can_own_tokens(*call) && !call->auth.principal.rights->is_operator())
        return revoke_named_token(call);
    require_rights(call, {{.kind = statemachine::Permission::Kind::operators}}, revoke_named_token);
}

void sign_in(const CallPtr& call) {
    if (call->request.body.size() > 2 * signin::jwt_bytes_max)
        return reject_jwt(call, describe(signin::JwtFault::too_large));
    std::string text;
    const BodyField table[] = {{"jwt", as::Text{text}, Presence::required}};
    // The error does not quote the body, which may contain a JWT in any place.
    if (!read_body(call->request.body, table))
        return respond(call, {ProblemCode::malformed_body, R"(the body must be {"jwt": "…"})"});
    // A JWT that was read from a file usually ends with a line break.
    auto jwt = signin::parse_jwt(trimmed(text, json_blanks));
    if (!jwt) return reject_jwt(call, describe(jwt.error()));
    std::make_shared<SignInExchange>(call, *std::move(jwt))->read_state();
}

}  // namespace gavel::api
