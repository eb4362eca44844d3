#include "cli/client/client.h"

#include <poll.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <span>

#include "base/invariant.h"
#include "cli/client/credentials.h"
#include "cli/client/destination.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "net/dial.h"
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
constexpr milliseconds probe_limit{2000};
constexpr milliseconds leaderless_patience{4000};  // Several elections take less.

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

// A cluster that has evicted clients refuses the first key of a new one, which knows no revision.
// The refusal carries a revision, so the second key succeeds.
template <class Send>
Result<HttpResponse, Failure> send_with_key(WriteSequence& sequence, const Call& call, Send send) {
    constexpr int keys_max = 3;
    const auto is_key = [](const auto& header) { return header.first == "Idempotency-Key"; };
    if (!call.needs_key || std::ranges::any_of(call.headers, is_key)) return send(call);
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
bool store_issued_token(Credentials& credentials, const HttpResponse& response,
                        BootClock::time_point sent) {
    const auto issued = parse_json(response.body);
    const std::string secret = string_in(issued, "token");
    const auto lifetime = parse_duration(string_in(issued, "expires_in"));
    if (response.status != 200 || !tls::digest_token(secret) || !lifetime) return false;
    credentials.shared_token().set(secret);
    credentials.sign_in()->store(secret, sent, *lifetime);
    return true;
}

// A Unix socket or a proxy may give the client an identity that it lacks at an advertised address.
bool may_supply_identity(const std::vector<Endpoint>& configured) {
    const auto& own = configured.front().credentials;
    return !own || (!own->token().is_given() && !own->has_certificate()) ||
           std::ranges::any_of(configured, &Endpoint::is_socket);
}

void name_the_stranger(Failure& failure, const std::string& url) {
    if (failure.mismatch != Failure::Mismatch::none) return;
    failure.detail = url + ": " +
                     (failure.detail.empty() ? "the server at this address is not a Gavel member"
                                             : failure.detail);
}

// A member does this check itself, unless the request lacked the fingerprint.
HttpResponse wrong_cluster_response(std::string_view fingerprint) {
    return {.status = 421,
            .headers = {{"gavel-cluster", std::string(fingerprint)}},
            .body = R"({"code":"wrong-cluster"})"};
}

std::string wrong_cluster_detail(const HttpResponse& response, const Endpoint& endpoint) {
    return "this member belongs to the cluster with fingerprint " +
           std::string(response.header("gavel-cluster")) + ", not " +
           endpoint.cluster->fingerprint() +
           "; check the endpoints and GAVEL_CLUSTER_FINGERPRINT, or run gavel login again if a "
           "named cluster was bootstrapped again";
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
    void add(const std::string& endpoint, const Failure& failure, bool was_cut_short) {
        // An attempt that had only the rest of the time tells nothing new by its silence.
        if (was_cut_short && failure.code == "timed-out" && latest_.contains(endpoint)) return;
        latest_[endpoint] = failure;
        last_ = endpoint;
    }

    Failure best() const {
        Failure best = latest_.at(last_);
        for (const auto& [endpoint, failure] : latest_) {
            if (worth_of(failure) > worth_of(best)) best = failure;
        }
        return best;
    }

    // Every endpoint was asked, and those that answer have no leader.
    bool say_that_nobody_leads(const std::vector<Endpoint>& endpoints) const {
        const auto does_not_object = [this](const Endpoint& endpoint) {
            const auto found = latest_.find(endpoint.url());
            return found != latest_.end() &&
                   (found->second.code == "no-leader" || worth_of(found->second) < 3);
        };
        return std::ranges::all_of(endpoints, does_not_object) && best().code == "no-leader";
    }

private:
    std::map<std::string, Failure> latest_;
    std::string last_;
};

}  // namespace

Client::Client(std::vector<Endpoint> endpoints, int interrupt_fd)
    : configured_(std::move(endpoints)),
      endpoints_(configured_),
      interrupt_fd_(interrupt_fd),
      http_(net::HttpOptions{.interrupt_fd = interrupt_fd}) {
    invariant(!endpoints_.empty(), "a client has at least one endpoint");
    if (const auto& cluster = configured_.front().cluster) {
        endpoints_ = cluster->candidates(configured_);
        const auto preferred = std::ranges::find(endpoints_, cluster->preferred(), &Endpoint::url);
        present_ = static_cast<std::size_t>(preferred - endpoints_.begin()) % endpoints_.size();
    }
}

Client Client::of_member(Endpoint endpoint, int interrupt_fd) {
    endpoint.cluster.reset();
    return Client({std::move(endpoint)}, interrupt_fd);
}

Result<HttpResponse, Failure> Client::call(const Call& call) {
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
    Excuses excuses;
    std::size_t refused_in_a_row = 0;
    std::optional<Failure> foreign;  // It says more than that nobody listens elsewhere.
    milliseconds pause_length = first_pause;
    for (std::size_t attempts = 1;; ++attempts) {
        const std::string asked = present().url();
        auto answer = attempt_verbatim(keyed);
        if (answer) return answer;
        excuses.add(asked, answer.error(), keyed.attempt_limit < call.attempt_limit);
        may_be_done = may_be_done || answer.error().may_be_done;
        if (!answer.error().retryable) return answer;

        if (answer.error().is_foreign || answer.error().mismatch != Failure::Mismatch::none) {
            foreign = answer.error();
        }
        refused_in_a_row = answer.error().met_no_member() ? refused_in_a_row + 1 : 0;
        if (refused_in_a_row >= round_length()) {
            Failure failure = answer.error();
            failure.code = "unreachable";
            if (foreign && foreign->code == "refused") foreign->code = failure.code;
            return foreign.value_or(failure);
        }
        // The other endpoints are asked at once; a pause comes after each round of all of them.
        const bool round_done = attempts % round_length() == 0;
        const auto next = Clock::now() + (round_done ? pause_length : milliseconds{0});
        // Only a repeat can tell what became of a write that is in doubt.
        const bool is_in_vain =
            !call.outlasts_no_leader && !(may_be_done && call.method != "GET") &&
            Clock::now() - began >= leaderless_patience && answer.error().code == "no-leader" &&
            excuses.say_that_nobody_leads(endpoints_);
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

HttpRequest Client::request_for(const Call& call, const std::string& request_id) const {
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
    if (!present().traceparent.empty())
        request.headers.emplace_back("traceparent", present().traceparent);
    // The name server may be silent by the time that another endpoint is needed. And a lookup that
    // is late is not waited for while another endpoint could answer.
    for (const Endpoint& endpoint : endpoints_) {
        if (!endpoint.is_socket()) net::look_up(endpoint.address());
    }
    if (endpoints_.size() > 1)
        request.lookup_limit = std::min(brief_lookup, request.time_limit / 2);
    return request;
}

Result<HttpResponse, Failure> Client::attempt(const Call& call) {
    return send_with_key(sequence_, call,
                         [this](const Call& keyed) { return attempt_verbatim(keyed); });
}

Result<HttpResponse, Failure> Client::attempt_verbatim(const Call& call) {
    const std::string request_id = random_id();
    const auto send = [this](const HttpRequest& proved) {
        return http_.send(http_server_of(present()), proved);
    };
    auto answer = send_with_token(call, request_for(call, request_id), send);
    if (!answer) return answer.error();
    return judge(*std::move(answer), request_id);
}

// A token that was revoked or has expired while its request waited may have a successor by now.
Result<Result<HttpResponse, HttpFailure>, Failure> Client::send_with_token(
    const Call& call, const HttpRequest& request, const Send& send) {
    using boost::system::in_place_value;
    if (auto failure = verify_present(call)) return *std::move(failure);
    const auto token = access_token(call);
    if (!token) return token.error();
    auto answer = exchange(with_token(request, *token, call), send);
    if (token->secret.empty() || !answer || answer->status != 401)
        return {in_place_value, std::move(answer)};
    if (SignInCache* cache = present().credentials->sign_in()) cache->discard(token->secret);
    const auto newer = access_token(call);
    if (!newer) return newer.error();
    if (newer->secret == token->secret || newer->secret.empty())
        return {in_place_value, std::move(answer)};
    return {in_place_value, exchange(with_token(request, *newer, call), send)};
}

Result<HttpResponse, HttpFailure> Client::exchange(HttpRequest request, const Send& send) {
    ClusterView* cluster = present().cluster.get();
    if (cluster == nullptr) return send(request);
    cluster->add_headers(request.headers);
    // A stream may last for days, and others need what its headers say.
    request.on_headers = [&, inner = request.on_headers](const HttpResponse& response) {
        cluster->observe(present(), response);
        if (inner) inner(response);
    };
    auto answer = send(request);
    if (!answer || cluster->observe(present(), *answer)) return answer;
    return wrong_cluster_response(answer->header("gavel-cluster"));
}

Result<HttpResponse, HttpFailure> Client::exchange(const HttpRequest& request) {
    return exchange(request, [this](const HttpRequest& complete) {
        return http_.send(http_server_of(present()), complete);
    });
}

std::optional<Failure> Client::verify_present(const Call& call) {
    if (!present().is_discovered || is_present_verified_) return std::nullopt;
    const auto limit = std::min(call.header_limit.value_or(call.attempt_limit), probe_limit);
    const auto answer =
        exchange(request_for({.target = "/livez", .attempt_limit = limit}, random_id()));
    is_present_verified_ = answer && answer->status == 200 &&
                           answer->header("gavel-cluster") == present().cluster->fingerprint();
    if (is_present_verified_) return std::nullopt;
    if (!answer && answer.error().kind == HttpFailure::Kind::interrupted)
        return Failure{.code = "interrupted"};
    Failure failure{.code = "refused",
                    .detail = present().url() + ": " +
                              (answer ? "not a member of this cluster" : answer.error().message),
                    .retryable = true};
    if (answer) foreign_.insert(present().url());
    use_next_endpoint();
    return failure;
}

void Client::renew_sign_in() {
    if (!verify_present({})) static_cast<void>(access_token({}));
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
    Call signing{.method = "POST",
                 .target = "/v1/access/sign-in",
                 .body = nlohmann::json{{"jwt", jwt}}.dump()};
    signing.attempt_limit =
        std::min(signing.attempt_limit, call.header_limit.value_or(call.attempt_limit));
    const std::string request_id = random_id();
    HttpRequest request = request_for(signing, request_id);
    const auto sent = BootClock::now();
    // The current token marks a renewal, which the limit on tokens does not refuse.
    const auto current = cache.current();
    auto answer = exchange(with_token(request, current.value_or(SignInCache::Token{}), signing));
    if (current && answer && answer->status == 401 && failure_of(*answer).code == "unauthenticated")
        answer = exchange(request);
    // If a member responds but refuses the renewal, the current token may still work there.
    if (answer && (store_issued_token(*present().credentials, *answer, sent) || cache.current()))
        return std::nullopt;
    const auto judged = judge(std::move(answer), request_id);
    if (judged) return Failure{.code = "bad-answer", .detail = "sign-in returned no access token"};
    Failure failure = judged.error();
    // The call itself has not been executed, whatever became of the exchange.
    failure.may_be_done = false;
    if (failure.code == "outcome-unknown") failure.code = "unreachable";
    if (failure.status != 0 && !failure.is_foreign)
        failure.detail = "cannot sign in with the JWT: " + failure.detail;
    return failure;
}

Result<HttpResponse, Failure> Client::stream(
    const Call& call, const std::function<bool(std::string_view)>& on_piece) {
    const std::string request_id = random_id();
    HttpRequest request = request_for(call, request_id);
    request.on_headers = [&](const HttpResponse& response) {
        if (response.status != 200) return;
        if (present().credentials) present().credentials->token().record_acceptance();
        if (call.on_open) call.on_open();
        if (call.on_partial && !response.header("gavel-partial").empty()) call.on_partial();
    };
    const auto deadline = Clock::now() + call.header_limit.value_or(call.attempt_limit);
    for (std::size_t since_late = round_length();; use_next_endpoint()) {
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
            since_late == 0 || (is(HttpFailure::Kind::refused) && since_late < round_length());
        if (!may_come || Clock::now() >= deadline) return judge(std::move(answer), request_id);
        if (!pause(first_pause)) return Failure{.code = "interrupted"};
    }
}

void Client::use_next_endpoint() {
    http_.rotate_address();
    const Endpoint left = present();
    left_at_[left.url()] = ++moves_;
    if (left.cluster) endpoints_ = left.cluster->candidates(configured_);
    // A client behind a proxy may be unable to use any advertised address, and must not spend its
    // lease on trying them all.
    const bool was_unusable = left.is_discovered && !is_present_verified_;
    const auto choices =
        std::span(endpoints_).first((was_unusable ? configured_ : endpoints_).size());
    const auto next = std::ranges::min_element(
        choices, {}, [this](const Endpoint& each) { return left_at_[each.url()]; });
    present_ = static_cast<std::size_t>(next - choices.begin());
    is_present_verified_ = false;
}

void Client::use_previous_endpoint() {
    const auto previous = std::ranges::max_element(
        endpoints_, {}, [this](const Endpoint& each) { return left_at_[each.url()]; });
    present_ = static_cast<std::size_t>(previous - endpoints_.begin());
    is_present_verified_ = false;
}

bool Client::pause(milliseconds duration) const {
    pollfd interrupt{.fd = interrupt_fd_, .events = POLLIN, .revents = 0};
    return ::poll(&interrupt, 1, static_cast<int>(duration.count())) <= 0;
}

Result<HttpResponse, Failure> Client::judge(Result<HttpResponse, HttpFailure> answer,
                                            const std::string& request_id) {
    foreign_.erase(present().url());
    if (answer) {
        Failure failure = answer->status < 300 ? Failure{} : failure_of(*answer);
        // A member that turns this client away at its door speaks for itself alone.
        const bool is_wrong_cluster = failure.code == "wrong-cluster" && present().cluster;
        if (is_wrong_cluster) failure.detail = wrong_cluster_detail(*answer, present());
        const bool lacks_identity = present().is_discovered &&
                                    (failure.status == 401 || failure.status == 403) &&
                                    may_supply_identity(configured_);
        if (lacks_identity) is_present_verified_ = false;
        const bool is_of_the_cluster = !answer->header("gavel-revision").empty() &&
                                       failure.mismatch == Failure::Mismatch::none &&
                                       !is_wrong_cluster && !lacks_identity;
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
            foreign_.insert(present().url());
            failure.is_foreign = true;
            name_the_stranger(failure, endpoints_[present_].url());
            const auto all =
                present().cluster ? present().cluster->candidates(configured_) : endpoints_;
            failure.retryable = !std::ranges::all_of(
                all, [this](const Endpoint& each) { return foreign_.contains(each.url()); });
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
