#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/address.h"
#include "base/result.h"

namespace gavel::tls {
class Keyring;
}

namespace gavel::net {

class AddressRotation;

// Says where a request goes, and whether it uses TLS.
struct HttpServer {
    Address address{};
    // If this path of a Unix socket is set, `address` only fills the Host header.
    std::string socket{};
    // If this function is set, the client uses TLS. It is called for each new connection.
    std::function<Result<std::shared_ptr<const tls::Keyring>, ConfigError>()> load_keyring{};
};

struct HttpResponse {
    int status = 0;
    std::map<std::string, std::string> headers{};  // The names are in lower case.
    std::string body{};

    // Returns an empty string if the header is missing.
    std::string_view header(const std::string& lower_case_name) const;
};

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpRequest {
    std::string method = "GET";
    std::string target{};
    HttpHeaders headers{};
    std::string body{};
    // This limits each 64 KiB of the exchange, or each pause in a streamed body.
    std::chrono::milliseconds time_limit{5000};
    // These limit the wait for a stream's headers and for DNS. Both default to `time_limit`.
    std::optional<std::chrono::milliseconds> header_limit{};
    std::optional<std::chrono::milliseconds> lookup_limit{};
    // stream() calls this with the status and the headers, before it reads the body.
    std::function<void(const HttpResponse&)> on_headers{};
};

// Says why a request got no response.
struct HttpFailure {
    enum class Kind {
        refused,      // No member listens at the address.
        broken,       // The connection failed or closed early. The request may have been executed.
        timed_out,    // No response arrived in time. The request may have been executed.
        lookup_late,  // Nothing was sent. The DNS lookup continues, so a retry may succeed.
        handshake_failed,      // The TLS handshake broke or timed out. Nothing was sent.
        no_tls,                // The server responded to the handshake in plaintext.
        certificate_rejected,  // One side rejected the other's certificate.
        bad_file,              // A local credential file cannot be used.
        interrupted,           // The interrupt descriptor became readable.
    };
    Kind kind = Kind::broken;
    std::string message{};  // An example is "cannot connect: Connection refused".
    // This is the reason for a network failure without the failed step, as the system words it.
    std::string cause{};
    bool was_sent = false;  // At least a part of the request may have been sent.
    // A server that is not a member responded, and it may have forwarded the request.
    bool was_answered = false;
    // This address cannot reach a member, whether or not the member is running.
    bool is_inaccessible = false;
};

struct HttpOptions {
    // A request fails at once when this descriptor becomes readable. The client duplicates the
    // descriptor and never reads from it.
    int interrupt_fd = -1;
    std::uint64_t body_bytes_max = 256ULL << 20;  // This does not apply to stream().
    // An error may come from a proxy, but only a member can report success. If this is set, a
    // successful response without a Gavel-Revision header is a failure.
    bool requires_revision = true;
    // If this is false, a request's time limit applies to the whole exchange.
    bool extends_deadline = true;
    // The client waits this long for a fresh DNS result before it uses cached addresses. A cached
    // address may belong to another cluster by now, and without TLS nothing would reveal that.
    std::chrono::milliseconds fresh_within{1'000};
    // By default, all clients of the process share one rotation, because a session keep-alive has
    // no time to rediscover dead addresses.
    AddressRotation* rotation = nullptr;
};

// The HTTP/1.1 client of gavel and gaveld. It keeps one connection open between requests to the
// same server. Calls block, but never for longer than the time limit without progress. Each
// client is used by one thread.
class HttpClient {
public:
    explicit HttpClient(const HttpOptions& options = {});
    ~HttpClient();
    HttpClient(HttpClient&&) noexcept;
    HttpClient& operator=(HttpClient&&) noexcept;

    Result<HttpResponse, HttpFailure> send(const HttpServer& server, const HttpRequest& request);

    // Passes each piece of a successful body to `on_piece` as it arrives, until that returns false
    // or the body ends. Any other response is returned whole. The connection is then closed.
    Result<HttpResponse, HttpFailure> stream(const HttpServer& server, const HttpRequest& request,
                                             const std::function<bool(std::string_view)>& on_piece);

    // Makes the next request use a new connection, because a load balancer may then choose another
    // member. If the server's name has other addresses, they are tried first.
    void rotate_address();

private:
    class Connection;
    std::unique_ptr<Connection> connection_;
};

}  // namespace gavel::net
