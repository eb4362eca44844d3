// These targets cover what the CLI reads from a server.

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <mutex>
#include <thread>

#include "cli/client/sse.h"
#include "net/http_client.h"
#include "tests/fuzz/target.h"

namespace gavel::fuzz {
namespace {

std::vector<cli::SseEvent> events_in(const std::vector<std::string_view>& pieces) {
    cli::SseParser parser;
    std::vector<cli::SseEvent> events;
    for (const std::string_view piece : pieces) {
        for (auto& event : parser.feed(piece)) events.push_back(std::move(event));
    }
    return events;
}

void read_events(std::string_view input) {
    const auto events = events_in({input});
    demand(events == events_in(in_pieces(input)), "events do not depend on pieces");
    cli::WatchPosition position;
    for (const auto& event : events) {
        const auto id = event.id ? cli::parse_event_id(*event.id) : std::nullopt;
        if (!id) continue;
        position.is_new(id->revision, id);
        demand(!position.is_new(id->revision, id), "no event is shown twice");
    }
}

Inputs some_streams() {
    return {
        "\xEF\xBB\xBF: hello\r\nretry: 1\r\n\r\nevent: put\ndata: {\ndata:}\nid: 3.c1\n\nid: "
        "4\r\r"};
}

Inputs extreme_streams() {
    return {repeated("data:\n", mib / 6), repeated("id:1\n\n", mib / 6), std::string(mib, 'a')};
}

// A server on a free loopback port that sends the same bytes on every connection.
class FixedServer {
public:
    FixedServer() {
        sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {}, .sin_zero = {}};
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof address;
        auto* const any = reinterpret_cast<sockaddr*>(&address);
        demand(::bind(listener_, any, size) == 0 && ::listen(listener_, 1) == 0 &&
                   ::getsockname(listener_, any, &size) == 0,
               "there is a free port");
        endpoint_ = {.address = {"127.0.0.1", ntohs(address.sin_port)}};
        std::thread([this] { serve(); }).detach();
    }

    void respond_with(std::string_view bytes) {
        const std::lock_guard guard(mutex_);
        bytes_ = bytes;
    }
    const net::HttpServer& endpoint() const { return endpoint_; }

private:
    [[noreturn]] void serve() {
        for (;;) {
            const int link = ::accept(listener_, nullptr, nullptr);
            std::array<char, 1'024> bin{};
            const std::lock_guard guard(mutex_);
            ::send(link, bytes_.data(), bytes_.size(), MSG_NOSIGNAL);
            ::shutdown(link, SHUT_WR);
            while (::read(link, bin.data(), bin.size()) > 0) {
            }
            ::close(link);
        }
    }

    int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
    net::HttpServer endpoint_;
    std::mutex mutex_;
    std::string bytes_;
};

void read_response(std::string_view input) {
    // The server is leaked because its thread outlives all destructors.
    static FixedServer& server = *new FixedServer;
    server.respond_with(input);
    const net::HttpRequest request{.target = "/", .time_limit = std::chrono::minutes(1)};
    std::string pieces;
    const auto streamed = net::HttpClient().stream(server.endpoint(), request, [&](auto piece) {
        pieces += piece;
        return true;
    });
    const auto whole = net::HttpClient().send(server.endpoint(), request);
    if (!whole) return;
    demand(whole->status >= 400 || whole->headers.contains("gavel-revision"),
           "only a member reports success");
    if (whole->status != 200 || !streamed) return;
    demand(pieces == whole->body, "a body is the same as a stream");
}

Inputs some_responses() {
    return {"HTTP/1.1 200 OK\r\nGavel-Revision: 3\r\nContent-Length: 2\r\n\r\n{}",
            "HTTP/1.1 200 OK\r\nGavel-Revision: 3\r\nTransfer-Encoding: chunked\r\n\r\n"
            "2;a\r\nab\r\n0\r\nLate: field\r\n\r\n",
            "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 Done\r\nGavel-Revision: 3\r\n\r\n",
            "HTTP/1.0 503 Busy\r\nRetry-After: 1\r\n\r\nuntil the end"};
}

Inputs extreme_responses() {
    const std::string head = "HTTP/1.1 200 OK\r\nGavel-Revision: 3\r\n";
    const std::string chunked = head + "Transfer-Encoding: chunked\r\n\r\n";
    return {head + numbered("A", ":\r\n", 100'000),
            head + "Content-Length: 268435456\r\n\r\nand no more",
            head + "Content-Length: 18446744073709551615\r\n\r\n",
            repeated("HTTP/1.1 100 Continue\r\n\r\n", 10'000),
            chunked + "FFFFFFF\r\n",
            chunked + repeated("1\r\na\r\n", 20'000),
            chunked + "1;" + std::string(mib, 'a')};
}

}  // namespace

Target sse_target() { return {"sse", read_events, some_streams, extreme_streams}; }
Target cli_http_target() { return {"cli-http", read_response, some_responses, extreme_responses}; }

}  // namespace gavel::fuzz
