#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/client/credentials.h"
#include "cli/client/endpoint.h"
#include "cli/client/failure.h"
#include "cli/client/write_sequence.h"
#include "net/http_client.h"

namespace gavel::cli {

struct Call {
    std::string method = "GET";
    std::string target{};
    std::string body{};
    std::string content_type = "application/json";
    std::vector<std::pair<std::string, std::string>> headers{};
    // Every call may be sent twice, for any member may fail after it carried the call out. Reads,
    // keep-alives, and what is bound to a session are the same twice by nature; other writes carry
    // a key by which the cluster knows a repeat and gives it the first answer.
    bool needs_key = false;
    std::chrono::milliseconds attempt_limit{5000};
    std::chrono::milliseconds patience{15000};
    // Of a body that is streamed; none: that of the attempt, which then is for each silence.
    std::optional<std::chrono::milliseconds> header_limit{};
    // The last attempt may outlast the patience: its answer comes late, and says more than silence.
    bool awaits_last_answer = false;
    // It uses all its patience, though the members have said for seconds that nobody leads.
    bool outlasts_no_leader = false;
    // A member ends a waiting request when its access token expires. If this is set, the attempt
    // times out when a token from sign-in is due for renewal, so that the caller repeats it in
    // time.
    bool is_long_poll = false;
    // This is called when a stream begins that omits what the caller may not read.
    std::function<void()> on_partial{};
    // This is called when the headers of a successful stream have arrived.
    std::function<void()> on_open{};
};

// The cluster as one server: any endpoint answers any call, so the next one is tried when one does
// not. Remembers the endpoint that answered last. If the endpoints have a ClusterView, it stays
// with that cluster, and falls back to the addresses that it advertises. Used by one thread.
class Client {
public:
    explicit Client(std::vector<Endpoint> endpoints, int interrupt_fd = -1);
    // Returns a client for exactly this server, whichever cluster it belongs to.
    static Client of_member(Endpoint endpoint, int interrupt_fd = -1);

    // Repeats until there is an answer that a repeat cannot better, the patience is used up, or
    // nobody listens at any endpoint. Gives the failure that says most.
    Result<HttpResponse, Failure> call(const Call& call);

    // One attempt at one endpoint; after a failure that another endpoint could better, the next
    // attempt goes there.
    Result<HttpResponse, Failure> attempt(const Call& call);

    // One attempt, as HttpClient::stream does it, at the first endpoint that has an address.
    Result<HttpResponse, Failure> stream(const Call& call,
                                         const std::function<bool(std::string_view)>& on_piece);

    // Signs in again if that is due, although there is no call to make.
    void renew_sign_in();

    // Leaves the present endpoint, whatever it answered, for the one that was left longest ago.
    void use_next_endpoint();
    void use_previous_endpoint();

    // Waits, but no longer than until the interrupt. False when that came.
    bool pause(std::chrono::milliseconds duration) const;

    // Returns how many failed attempts it takes at most until every endpoint has been tried.
    std::size_t round_length() const { return 2 * endpoints_.size() - configured_.size(); }
    const Endpoint& present() const { return endpoints_[present_]; }

private:
    // These two add no idempotency key.
    Result<HttpResponse, Failure> call_verbatim(const Call& call);
    Result<HttpResponse, Failure> attempt_verbatim(const Call& call);
    Result<HttpResponse, Failure> repeat(const Call& call, bool& may_be_done);
    using Send = std::function<Result<HttpResponse, net::HttpFailure>(const net::HttpRequest&)>;
    // The outer failure says that the request was not executed for lack of an access token.
    Result<Result<HttpResponse, net::HttpFailure>, Failure> send_with_token(
        const Call& call, const net::HttpRequest& request, const Send& send);
    // Sends one request, and keeps the ClusterView current.
    Result<HttpResponse, net::HttpFailure> exchange(net::HttpRequest request, const Send& send);
    Result<HttpResponse, net::HttpFailure> exchange(const net::HttpRequest& request);
    // An advertised address may lead to another server here, which must not get any credentials.
    std::optional<Failure> verify_present(const Call& call);
    // Returns an empty token if the call needs none. It signs in if that is due.
    Result<SignInCache::Token, Failure> access_token(const Call& call);
    std::optional<Failure> sign_in(SignInCache& cache, const std::string& jwt, const Call& call);
    net::HttpRequest request_for(const Call& call, const std::string& request_id) const;
    Result<HttpResponse, Failure> judge(Result<HttpResponse, net::HttpFailure> answer,
                                        const std::string& request_id);

    std::vector<Endpoint> configured_;
    std::vector<Endpoint> endpoints_;  // The discovered ones follow the configured ones.
    int interrupt_fd_;
    net::HttpClient http_;
    WriteSequence sequence_;
    std::size_t present_ = 0;
    bool is_present_verified_ = false;
    std::size_t moves_ = 0;
    std::map<std::string, std::size_t> left_at_{};  // Maps a URL to the last move away from it.
    std::set<std::string> foreign_{};  // The last response at these URLs was another server's.
};

}  // namespace gavel::cli
