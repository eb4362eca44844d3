#include "cli/client/client.h"

#include <poll.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/invariant.h"
#include "cli/client/credentials.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "net/resolver.h"
#include "tls/token.h"

namespace gavel::cli {

namespace {

using net::HttpFailure;
using net::HttpRequest;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

constexpr milliseconds first_pause{50};
constexpr milliseconds longest_pause{1000};
constexpr milliseconds brief_lookup{250};
constexpr milliseconds leaderless_patience{4000};  // Several elections take less.

HttpRequest request_of(const Call& call, const Endpoint& endpoint, const std::string& request_id) {
    HttpRequest request{.method = call.method,
                        .target = call.target,
                        .headers = call.headers,
                        .body = call.body,
                        .time_limit = call.attempt_limit,
                        .header_limit = call.header_limit};
    request.headers.emplace(request.headers.begin(), "User-Agent", "gavel/" GAVEL_VERSION);
    request.headers.emplace_back("X-Request-Id", request_id);
    if (!call.body.empty() || call.method == "PUT") {
        request.headers.emplace_back("Content-Type", call.content_type);
    }
    if (!endpoint.traceparent.empty())
        request.headers.emplace_back("traceparent", endpoint.traceparent);
    return request;
}

const char* code_of(HttpFailure::Kind kind) {
    switch (kind) {
        case HttpFailure::Kind::refused:
        case HttpFailure::Kind::no_tls:
        case HttpFailure::Kind::certificate_rejected:
            return "refused";
        case HttpFailure::Kind::bad_file:
            return "bad-file";
        case HttpFailure::Kind::timed_out:
        case HttpFailure::Kind::lookup_late:
            return "timed-out";
        case HttpFailure::Kind::interrupted:
            return "interrupted";
        case HttpFailure::Kind::handshake_failed:
        case HttpFailure::Kind::broken:
            break;
    }
    return "unreachable";
}

Failure::Mismatch mismatch_of(HttpFailure::Kind kind) {
    if (kind == HttpFailure::Kind::no_tls) return Failure::Mismatch::no_tls;
    return kind == HttpFailure::Kind::certificate_rejected ? Failure::Mismatch::other
                                                           : Failure::Mismatch::none;
}

bool lacks_key(const Call& call) {
    return call.needs_key && std::ranges::none_of(call.headers, [](const auto& header) {
               return header.first == "Idempotency-Key";
           });
}

// A cluster that has evicted clients refuses the first key of a new one, which knows no revision.
// The refusal carries a revision, so the second key succeeds.
template <class Send>
Result<HttpResponse, Failure> send_with_key(WriteSequence& sequence, const Call& call, Send send) {
    constexpr int keys_max = 3;
    Call keyed = call;
    keyed.headers.emplace_back("Idempotency-Key", "");
    for (int keys = 1;; ++keys) {
        keyed.headers.back().second = sequence.next_key();
        auto answer = send(keyed);
        if (answer || answer.error().code != WriteSequence::expired_code) return answer;
        Failure failure = answer.error();
        if (!sequence.proves_not_executed(failure)) {
            failure.code = "outcome-unknown";
            failure.detail =
                "the write may have been applied; the cluster no longer has its result";
            failure.may_be_done = failure.was_in_doubt = failure.leaves_doubt = true;
            return failure;
        }
        if (keys == keys_max) return failure;
    }
}

// Health probes are public, and must work while a cluster without a leader cannot sign anyone in.
bool is_health_probe(const Call& call) {
    return call.target == "/livez" || call.target == "/readyz";
}

HttpRequest with_token(HttpRequest request, const SignInCache::Token& token, const Call& call) {
    constexpr milliseconds shortest_poll{100};
    if (!token.secret.empty())
        request.headers.emplace_back("Authorization", "Bearer " + token.secret);
    if (call.is_long_poll) {
        const auto left = std::chrono::ceil<milliseconds>(token.renew_at - BootClock::now());
        request.time_limit = std::min(request.time_limit, std::max(left, shortest_poll));
    }
    return request;
}

// Returns false if the response has no token.
bool store_issued_token(SignInCache& cache, const HttpResponse& response,
                        BootClock::time_point sent) {
    const auto issued = parse_json(response.body);
    const std::string secret = string_in(issued, "token");
    const auto lifetime = parse_duration(string_in(issued, "expires_in"));
    if (response.status != 200 || !tls::digest_token(secret) || !lifetime) return false;
    cache.store(secret, sent, *lifetime);
    return true;
}

void name_the_stranger(Failure& failure, const std::string& url) {
    if (failure.mismatch != Failure::Mismatch::none) return;
    failure.detail = url + ": " +
                     (failure.detail.empty() ? "the server at this address is not a Gavel member"
                                             : failure.detail);
}

// A member's word says more than another server's, that more than silence, and that more than a
// closed port.
int worth_of(const Failure& failure) {
    if (failure.code == "outcome-unknown") return 5;
    if (failure.code == "no-leader") return 4;
    if (failure.status != 0 && !failure.is_foreign) return 3;
    if (failure.is_foreign || failure.mismatch != Failure::Mismatch::none) return 2;
    return failure.code == "refused" ? 0 : 1;
}

// The latest failure of each endpoint, within one call.
class Excuses {
public:
    explicit Excuses(std::size_t endpoints) : latest_(endpoints) {}

    void add(std::size_t endpoint, const Failure& failure, bool was_cut_short) {
        // An attempt that had only the rest of the time tells nothing new by its silence.
        if (was_cut_short && failure.code == "timed-out" && latest_[endpoint]) return;
        latest_[endpoint] = failure;
        last_ = endpoint;
    }

    Failure best() const {
        Failure best = latest_[last_].value_or(Failure{});
        for (const auto& failure : latest_) {
            if (failure && worth_of(*failure) > worth_of(best)) best = *failure;
        }
        return best;
    }

    // Every endpoint was asked, and those that answer have no leader.
    bool say_that_nobody_leads() const {
        const auto does_not_object = [](const std::optional<Failure>& failure) {
            return failure && (failure->code == "no-leader" || worth_of(*failure) < 3);
        };
        return std::ranges::all_of(latest_, does_not_object) && best().code == "no-leader";
    }

private:
    std::vector<std::optional<Failure>> latest_;
    std::size_t last_ = 0;
};

}  // namespace

Client::Client(std::vector<Endpoint> endpoints, int interrupt_fd)
    : endpoints_(std::move(endpoints)),
      interrupt_fd_(interrupt_fd),
      http_(net::HttpOptions{.interrupt_fd = interrupt_fd}) {
    invariant(!endpoints_.empty(), "a client has at least one endpoint");
}

Result<HttpResponse, Failure> Client::call(const Call& call) {
    if (!lacks_key(call)) return call_verbatim(call);
    return send_with_key(sequence_, call,
                         [this](const Call& keyed) { return call_verbatim(keyed); });
}

Result<HttpResponse, Failure> Client::call_verbatim(const Call& call) {
    bool may_be_done = false;
    auto answer = repeat(call, may_be_done);
    if (answer || !may_be_done) return answer;
    Failure failure = answer.error();
    failure.was_in_doubt = true;
    // A member knows the key, so its last word holds for all attempts.
    // It does not look at the key of a caller that it refuses.
    const bool is_last_word = failure.status != 401 && failure.status != 403 &&
                              !failure.retryable && !failure.is_foreign &&
                              failure.code != "bad-file";
    failure.leaves_doubt = call.method != "GET" && !is_last_word;
    if (!call.needs_key || is_last_word) return failure;
    // What the last attempt says of itself must not pass for the fate of the write.
    if (failure.code != "outcome-unknown") {
        constexpr std::string_view denial = "; nothing was done";
        if (const auto at = failure.detail.find(denial); at != std::string::npos)
            failure.detail.erase(at, denial.size());
        failure.detail = "the write may have been applied" +
                         (failure.detail.empty() ? "" : "; last attempt: " + failure.detail);
    }
    return failure;
}

Result<HttpResponse, Failure> Client::repeat(const Call& call, bool& may_be_done) {
    const auto began = Clock::now();
    const auto deadline = began + call.patience;
    Call keyed = call;
    Excuses excuses(endpoints_.size());
    std::size_t refused_in_a_row = 0;
    std::optional<Failure> foreign;  // It says more than that nobody listens elsewhere.
    milliseconds pause_length = first_pause;
    for (std::size_t attempts = 1;; ++attempts) {
        const std::size_t asked = present_;
        auto answer = attempt_verbatim(keyed);
        if (answer) return answer;
        excuses.add(asked, answer.error(), keyed.attempt_limit < call.attempt_limit);
        may_be_done = may_be_done || answer.error().may_be_done;
        if (!answer.error().retryable) return answer;

        if (answer.error().is_foreign || answer.error().mismatch != Failure::Mismatch::none) {
            foreign = answer.error();
        }
        refused_in_a_row = answer.error().met_no_member() ? refused_in_a_row + 1 : 0;
        if (refused_in_a_row == endpoints_.size()) {
            Failure failure = answer.error();
            failure.code = "unreachable";
            if (foreign && foreign->code == "refused") foreign->code = failure.code;
            return foreign.value_or(failure);
        }
        // The other endpoints are asked at once; a pause comes after each round of all of them.
        const bool round_done = attempts % endpoints_.size() == 0;
        const auto next = Clock::now() + (round_done ? pause_length : milliseconds{0});
        // Only a repeat can tell what became of a write that is in doubt.
        const bool is_in_vain =
            !call.outlasts_no_leader && !(may_be_done && call.method != "GET") &&
            Clock::now() - began >= leaderless_patience && answer.error().code == "no-leader" &&
            excuses.say_that_nobody_leads();
        if (next >= deadline || is_in_vain) {
            Failure failure = excuses.best();
            if (is_in_vain) failure.detail += "; run gavel doctor to see which members are down";
            failure.out_of_patience = true;
            return failure;
        }
        if (round_done) {
            if (!pause(pause_length)) return Failure{.code = "interrupted"};
            pause_length = std::min(pause_length * 2, longest_pause);
        }
        if (call.awaits_last_answer) continue;
        const auto left = std::chrono::ceil<milliseconds>(deadline - Clock::now());
        keyed.attempt_limit = std::clamp(left, milliseconds{1}, call.attempt_limit);
    }
}

// The name server may be silent by the time that another endpoint is needed. And a lookup that is
// late is not waited for while another endpoint could answer.
void Client::look_up_all(HttpRequest& request) const {
    for (const Endpoint& endpoint : endpoints_) {
        if (!endpoint.is_socket()) net::look_up(endpoint.address());
    }
    if (endpoints_.size() > 1)
        request.lookup_limit = std::min(brief_lookup, request.time_limit / 2);
}

Result<HttpResponse, Failure> Client::attempt(const Call& call) {
    if (!lacks_key(call)) return attempt_verbatim(call);
    return send_with_key(sequence_, call,
                         [this](const Call& keyed) { return attempt_verbatim(keyed); });
}

Result<HttpResponse, Failure> Client::attempt_verbatim(const Call& call) {
    const std::string request_id = random_id();
    HttpRequest request = request_of(call, present(), request_id);
    look_up_all(request);
    const auto send = [this](const HttpRequest& proved) {
        return http_.send(http_server_of(present()), proved);
    };
    auto answer = send_with_token(call, request, send);
    if (!answer) return answer.error();
    return judge(*std::move(answer), request_id);
}

// A token that was revoked or has expired while its request waited may have a successor by now.
Result<Result<HttpResponse, HttpFailure>, Failure> Client::send_with_token(
    const Call& call, const HttpRequest& request, const Send& send) {
    using boost::system::in_place_value;
    const auto token = access_token(call);
    if (!token) return token.error();
    auto answer = send(with_token(request, *token, call));
    if (token->secret.empty() || !answer || answer->status != 401)
        return {in_place_value, std::move(answer)};
    if (SignInCache* cache = present().credentials->sign_in()) cache->discard(token->secret);
    const auto newer = access_token(call);
    if (!newer) return newer.error();
    if (newer->secret == token->secret || newer->secret.empty())
        return {in_place_value, std::move(answer)};
    return {in_place_value, send(with_token(request, *newer, call))};
}

Result<SignInCache::Token, Failure> Client::access_token(const Call& call) {
    const auto stored = token_for(present());
    if (!stored)
        return judge(HttpFailure{HttpFailure::Kind::bad_file, stored.error().text}, {}).error();
    SignInCache* cache = present().credentials ? present().credentials->sign_in() : nullptr;
    if (cache == nullptr) return SignInCache::Token{.secret = stored->token};
    if (is_health_probe(call)) return SignInCache::Token{};
    if (present().offers_sign_in && cache->claim_exchange(stored->token, BootClock::now())) {
        if (auto failure = sign_in(*cache, stored->token, call)) return *std::move(failure);
    }
    if (auto token = cache->current()) return *std::move(token);
    // Another thread has just discarded the token. The request must not be sent anonymously.
    return Failure{.status = 401,
                   .code = "unauthenticated",
                   .detail = "the access token from sign-in has expired or was revoked",
                   .retryable = true};
}

// This is a part of one attempt, so the caller's failover and retries apply to it.
std::optional<Failure> Client::sign_in(SignInCache& cache, const std::string& jwt,
                                       const Call& call) {
    Call exchange{.method = "POST",
                  .target = "/v1/access/sign-in",
                  .body = nlohmann::json{{"jwt", jwt}}.dump()};
    exchange.attempt_limit =
        std::min(exchange.attempt_limit, call.header_limit.value_or(call.attempt_limit));
    const std::string request_id = random_id();
    HttpRequest request = request_of(exchange, present(), request_id);
    look_up_all(request);
    const auto sent = BootClock::now();
    auto answer = http_.send(http_server_of(present()), request);
    // If a member responds but refuses the renewal, the current token may still work there.
    if (answer && (store_issued_token(cache, *answer, sent) || cache.current()))
        return std::nullopt;
    const auto judged = judge(std::move(answer), request_id);
    if (judged) return Failure{.code = "bad-answer", .detail = "sign-in returned no access token"};
    Failure failure = judged.error();
    // The call itself has not been executed, whatever became of the exchange.
    failure.may_be_done = false;
    if (failure.code == "outcome-unknown") failure.code = "unreachable";
    if (failure.code == "not-found")
        failure.detail = "this member is too old for --jwt-file; upgrade it, or use --token-file";
    else if (failure.status != 0 && !failure.is_foreign)
        failure.detail = "cannot sign in with the JWT: " + failure.detail;
    return failure;
}

Result<HttpResponse, Failure> Client::stream(
    const Call& call, const std::function<bool(std::string_view)>& on_piece) {
    const std::string request_id = random_id();
    HttpRequest request = request_of(call, present(), request_id);
    request.on_headers = [&](const HttpResponse& response) {
        if (response.status != 200) return;
        if (present().credentials) present().credentials->token().record_acceptance();
        if (call.on_open) call.on_open();
        if (call.on_partial && !response.header("gavel-partial").empty()) call.on_partial();
    };
    look_up_all(request);
    const auto deadline = Clock::now() + call.header_limit.value_or(call.attempt_limit);
    for (std::size_t since_late = endpoints_.size();; use_next_endpoint()) {
        auto sent = send_with_token(call, request, [&](const HttpRequest& proved) {
            return http_.stream(http_server_of(present()), proved, on_piece);
        });
        if (!sent) return sent.error();
        auto& answer = *sent;
        const auto is = [&](HttpFailure::Kind kind) {
            return !answer && answer.error().kind == kind;
        };
        since_late = is(HttpFailure::Kind::lookup_late) ? 0 : since_late + 1;
        const bool may_come =
            since_late == 0 || (is(HttpFailure::Kind::refused) && since_late < endpoints_.size());
        if (!may_come || Clock::now() >= deadline) return judge(std::move(answer), request_id);
        if (!pause(first_pause)) return Failure{.code = "interrupted"};
    }
}

void Client::use_next_endpoint() {
    http_.rotate_address();
    present_ = (present_ + 1) % endpoints_.size();
}

void Client::use_previous_endpoint() {
    present_ = (present_ + endpoints_.size() - 1) % endpoints_.size();
}

bool Client::pause(milliseconds duration) const {
    pollfd interrupt{.fd = interrupt_fd_, .events = POLLIN, .revents = 0};
    return ::poll(&interrupt, 1, static_cast<int>(duration.count())) <= 0;
}

Result<HttpResponse, Failure> Client::judge(Result<HttpResponse, HttpFailure> answer,
                                            const std::string& request_id) {
    foreign_.erase(present_);
    if (answer) {
        Failure failure = answer->status < 300 ? Failure{} : failure_of(*answer);
        // A member that turns this client away at its door speaks for itself alone.
        const bool is_of_the_cluster = !answer->header("gavel-revision").empty() &&
                                       failure.mismatch == Failure::Mismatch::none;
        if (is_of_the_cluster) {
            foreign_.clear();
            sequence_.observe(answer->header("gavel-revision"), failure.code);
        }
        const auto& credentials = present().credentials;
        if (answer->status < 300) {
            if (credentials) credentials->token().record_acceptance();
            if (credentials && !answer->header("gavel-partial").empty())
                credentials->saw_partial_response = true;
            return *std::move(answer);
        }
        if (failure.request_id.empty()) failure.request_id = request_id;
        // A proxy may have passed the request on before it found no member left.
        const bool is_of_a_member = !answer->header("gavel-revision").empty();
        failure.may_be_done = (failure.status != 503 || !is_of_a_member) && failure.status != 429 &&
                              (failure.retryable || failure.status >= 500);
        if (failure.status == 401 && is_of_the_cluster && credentials)
            failure.retryable = credentials->token().record_rejection(Clock::now());
        if (!failure.retryable && !is_of_the_cluster) {
            // Only when all endpoints say so is it the answer: that of proxies before the members.
            foreign_.insert(present_);
            failure.is_foreign = true;
            name_the_stranger(failure, endpoints_[present_].url());
            failure.retryable = foreign_.size() < endpoints_.size();
        }
        if (failure.retryable || failure.is_foreign) use_next_endpoint();
        return failure;
    }

    const HttpFailure::Kind kind = answer.error().kind;
    const std::string& message = answer.error().message;
    const std::string url = endpoints_[present_].url();
    if (kind == HttpFailure::Kind::interrupted) return Failure{.code = code_of(kind)};
    use_next_endpoint();
    if (kind == HttpFailure::Kind::bad_file)
        return Failure{.code = code_of(kind), .detail = message};
    const Failure::Mismatch mismatch = mismatch_of(kind);
    const bool was_not_taken = kind == HttpFailure::Kind::refused ||
                               kind == HttpFailure::Kind::handshake_failed ||
                               mismatch != Failure::Mismatch::none;
    return Failure{.code = code_of(kind),
                   .detail = url + ": " + message,
                   .request_id = request_id,
                   .retryable = true,
                   .may_be_done = !was_not_taken || answer.error().was_answered,
                   .mismatch = mismatch,
                   .is_barred = answer.error().is_inaccessible};
}

}  // namespace gavel::cli
