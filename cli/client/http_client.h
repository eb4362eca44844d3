#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/client/endpoint.h"

namespace gavel::cli {

struct HttpRequest {
    std::string method = "GET";
    std::string target{};
    std::vector<std::pair<std::string, std::string>> headers{};
    std::string body{};
    // For each 64 KiB of the exchange; when a body is streamed, for each silence in it.
    std::chrono::milliseconds time_limit{5000};
    std::optional<std::chrono::milliseconds> header_limit{};  // Of a streamed body; none: the same.
    std::optional<std::chrono::milliseconds> lookup_limit{};  // A part of the time; none: all.
    std::function<void()> on_partial{};  // A stream begins that leaves out what may not be read.
};

struct HttpResponse {
    int status = 0;
    std::map<std::string, std::string> headers{};  // Names in lower case.
    std::string body{};

    // Empty when there is none.
    std::string_view header(const std::string& lower_case_name) const;
};

// Why there is no answer.
struct HttpFailure {
    enum class Kind {
        refused,    // No member listens there.
        broken,     // The connection failed or ended early: the request may have been carried out.
        timed_out,  // No answer within the time limit: the same.
        lookup_late,  // Nothing was sent. The lookup goes on, so a later attempt may do better.
        unshaken,     // The handshake of TLS broke or timed out. Nothing was sent.
        no_tls,       // The server answered the handshake in plain.
        distrusted,   // One side has refused the other's certificate.
        bad_file,     // Of TLS, here.
        interrupted,  // The interrupt descriptor became readable.
    };
    Kind kind = Kind::broken;
    std::string message{};
    bool was_answered = false;  // By another server, which may have passed the request on.
    bool is_barred = false;     // No member can be reached so, whether it runs or not.
};

// One HTTP/1.1 connection, kept alive between requests to the same endpoint. Blocks its caller, but
// never beyond the time limit without progress, and returns at once when `interrupt_fd` becomes
// readable (which is not read here). Used by one thread.
class HttpClient {
public:
    explicit HttpClient(int interrupt_fd = -1);
    ~HttpClient();
    HttpClient(HttpClient&&) noexcept;
    HttpClient& operator=(HttpClient&&) noexcept;

    Result<HttpResponse, HttpFailure> send(const Endpoint& endpoint, const HttpRequest& request);

    // Hands on each piece of a successful body as it comes, until `on_piece` returns false or the
    // server ends it. Any other answer is returned whole. Closes the connection.
    Result<HttpResponse, HttpFailure> stream(const Endpoint& endpoint, const HttpRequest& request,
                                             const std::function<bool(std::string_view)>& on_piece);

    // The next request goes to another address of the endpoint's name, if it has one.
    void leave_address();

private:
    class Connection;
    std::unique_ptr<Connection> connection_;
};

}  // namespace gavel::cli
