// This handler exchanges a JWT for an access token.

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "api/durations.h"
#include "api/resources/resources.h"
#include "api/resources/token_clock.h"
#include "api/signin/jwt.h"
#include "api/write/deduplication.h"
#include "base/hex.h"
#include "statemachine/access/token_changes.h"
#include "tls/token.h"

namespace gavel::api {
namespace {

void reject_jwt(const CallPtr& call, std::string detail) {
    deny_request(call, {.code = ProblemCode::invalid_jwt,
                        .detail = std::move(detail),
                        .fields = "WWW-Authenticate: Bearer realm=\"gavel\"\r\n"});
}

// Takes one sign-in through its steps, in the order of the methods below. It writes to the log only
// if the JWT is valid, has no recent token, and is within the limits. It is owned by the callback
// of the step that is in progress, and used only on the call's HTTP thread.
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
        if (state.level < statemachine::tenant_level)
            return respond_to_failure(call_, {core::Failure::Kind::needs_level});
        if (!access_state.is_on())
            return respond(call_, problem_of(statemachine::AccessRefused{Reason::off}));
        auto verified = signin::verify_jwt(jwt_, access_state, call_->services.gateway.time());
        if (!verified) {
            // Claims without a valid signature must not enter the audit log.
            if (verified.error() > signin::JwtFault::unverified)
                call_->auth.subject = jwt_.subject + " from " + jwt_.issuer;
            return reject_jwt(call_, describe(verified.error()));
        }

        change_ = *std::move(verified);
        change_.id = tls::make_token_id();
        change_.digest =
            tls::digest_token(tls::derive_token(change_.id, jwt_.text)).value().digest_text();
        const statemachine::Outcome planned =
            plan_sign_in(access_state, state.tokens.age_clock, state.limits, change_);
        const auto* changed = std::get_if<statemachine::AccessChanged>(&planned);
        if (changed == nullptr) return refuse(planned);
        if (changed->created)
            return submit(std::chrono::milliseconds(
                access_state.issuers.at(change_.origin.issuer)->token_ttl));
        grant(changed->token, state.tokens.time_left(*access_state.token(changed->token)));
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

}  // namespace

void sign_in(const CallPtr& call) {
    // The errors do not quote the body, which may contain a JWT in any place.
    const Problem malformed{ProblemCode::malformed_body, R"(the body must be {"jwt": "…"})"};
    if (call->request.body.size() > 2 * signin::jwt_bytes_max)
        return reject_jwt(call, describe(signin::JwtFault::too_large));
    const auto fields = parse_json_object(call->request.body);
    if (!fields || fields->size() != 1 || fields->front().name != "jwt" ||
        fields->front().kind != JsonField::Kind::text) {
        return respond(call, malformed);
    }
    // A JWT that was read from a file usually ends with a line break.
    constexpr std::string_view blanks = " \t\r\n";
    std::string text = fields->front().text;
    text.erase(text.find_last_not_of(blanks) + 1).erase(0, text.find_first_not_of(blanks));
    auto jwt = signin::parse_jwt(text);
    if (!jwt) return reject_jwt(call, describe(jwt.error()));
    std::make_shared<SignInExchange>(call, *std::move(jwt))->read_state();
}

}  // namespace gavel::api
