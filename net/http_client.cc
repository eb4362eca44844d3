#include "net/http_client.h"

#include <absl/strings/ascii.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <tuple>

#include <algorithm>
#include <array>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/error.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <optional>
#include <utility>

#include "net/dial.h"
#include "net/sockets.h"
#include "tls/stream.h"

namespace gavel::net {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;
using Clock = std::chrono::steady_clock;
using Socket = asio::generic::stream_protocol::socket;

// Streamed bodies (watches and backups) have no size limit, except those of error responses.
constexpr std::size_t error_body_max_bytes = 1U << 20;
// Beast reads only as much as fits into its buffer.
constexpr std::size_t read_bytes = 64 << 10;
// The Link header of a page repeats a key prefix and a cursor, which can exceed Beast's 8 KiB.
constexpr std::uint32_t response_head_bytes_max = 16 * 1024;
// Beast's limits exclude the lines around chunks, and it buffers a line until it is complete.
constexpr std::size_t unparsed_bytes_max = 1U << 20;
// Bytes that the kernel has buffered are sent without any sign of progress, so they are limited.
constexpr unsigned unsent_bytes_max = 16 << 10;

// Beast would reserve whatever length a server announces. This body grows only as data arrives.
struct GrowingBody : http::string_body {
    struct reader : http::string_body::reader {
        using http::string_body::reader::reader;
        // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): Beast calls it by name.
        void init(const boost::optional<std::uint64_t>&, error_code& error) { error = {}; }
    };
};

http::request<http::string_body> to_beast(const HttpServer& server, const HttpRequest& request) {
    http::request<http::string_body> message{http::string_to_verb(request.method), request.target,
                                             11};
    // A zone has a meaning only on this host (RFC 6874, section 4).
    const auto& [host, port] = server.address;
    message.set(http::field::host, to_string(Address{host.substr(0, host.find('%')), port}));
    for (const auto& [name, value] : request.headers) message.set(name, value);
    message.body() = request.body;
    message.prepare_payload();
    return message;
}

template <class Message>
HttpResponse head_of(const Message& message) {
    HttpResponse response{.status = static_cast<int>(message.result_int())};
    for (const auto& field : message) {
        const std::string name = absl::AsciiStrToLower(std::string(field.name_string()));
        response.headers[name] = std::string(field.value());
    }
    return response;
}

bool is_success_without_revision(const http::response_header<>& head) {
    return head.result_int() < 400 && head.count("Gavel-Revision") == 0;
}

AddressRotation& shared_rotation() {
    static AddressRotation rotation;
    return rotation;
}

HttpFailure failure_to_dial(const DialFailure& failure) {
    using Kind = DialFailure::Kind;
    if (failure.kind == Kind::lookup_late)
        return {HttpFailure::Kind::lookup_late, failure.why, failure.why};
    if (failure.kind == Kind::no_address)
        return {.kind = HttpFailure::Kind::refused,
                .message = failure.why,
                .cause = failure.why,
                .is_inaccessible = true};
    return {HttpFailure::Kind::refused, "cannot connect: " + failure.why, failure.why};
}

}  // namespace

std::string_view HttpResponse::header(const std::string& lower_case_name) const {
    const auto found = headers.find(lower_case_name);
    return found == headers.end() ? std::string_view() : std::string_view(found->second);
}

// Keeps Beast out of the header. Each step starts one asynchronous operation and runs the event
// loop until it completes, which gives time limits and interruption to code that blocks.
class HttpClient::Connection {
public:
    explicit Connection(const HttpOptions& options) : options_(options) {
        if (options_.rotation == nullptr) options_.rotation = &shared_rotation();
        // The descriptor is duplicated, because Asio closes the one that it is given.
        if (options.interrupt_fd >= 0)
            interrupt_.assign(::fcntl(options.interrupt_fd, F_DUPFD_CLOEXEC, 0));
    }

    Result<HttpResponse, HttpFailure> send(const HttpServer& server, const HttpRequest& request) {
        auto deadline = Clock::now() + request.time_limit;
        if (auto failed = begin(server, request, deadline)) return *std::move(failed);

        std::optional<http::response_parser<GrowingBody>> with_head;
        if (auto failed = read_head(with_head, options_.body_bytes_max, deadline))
            return *std::move(failed);
        auto& parser = *with_head;
        for (std::size_t counted = 0; !parser.is_done();) {
            // A trickle does not count as progress, because another member may be faster.
            const std::size_t size = parser.get().body().size();
            if (options_.extends_deadline && size >= counted + read_bytes) {
                counted = size;
                deadline = Clock::now() + request.time_limit;
            }
            const auto error = wait(deadline, [&](auto handler) {
                http::async_read_some(*stream_, buffer_, parser, std::move(handler));
            });
            if (error) return fail(error, "no response");
        }

        HttpResponse response = head_of(parser.get());
        response.body = std::move(parser.get().body());
        if (!parser.keep_alive()) close();
        return response;
    }

    Result<HttpResponse, HttpFailure> stream(
        const HttpServer& server, const HttpRequest& request,
        const std::function<bool(std::string_view)>& on_piece) {
        close();
        auto deadline = Clock::now() + request.header_limit.value_or(request.time_limit);
        if (auto failed = begin(server, request, deadline)) return *std::move(failed);
        std::optional<http::response_parser<http::buffer_body>> with_head;
        if (auto failed = read_head(with_head, boost::none, deadline)) return *std::move(failed);
        auto& parser = *with_head;

        HttpResponse response = head_of(parser.get());
        const auto keep_error = [&response](std::string_view piece) {
            response.body += piece;
            return response.body.size() < error_body_max_bytes;
        };
        if (request.on_headers) request.on_headers(response);
        auto failed = response.status == 200 ? pump(parser, request.time_limit, on_piece)
                                             : pump(parser, request.time_limit, keep_error);
        close();
        if (failed) return *std::move(failed);
        return response;
    }

    void rotate_address() {
        if (chosen_) options_.rotation->demote(*std::exchange(chosen_, std::nullopt));
        close();
    }

private:
    bool is_connected_to(const HttpServer& server) const {
        return connected_to_ && connected_to_->address == server.address &&
               connected_to_->socket == server.socket &&
               !connected_to_->load_keyring == !server.load_keyring;
    }

    // Connects if necessary and writes the request. Progress may extend `deadline`.
    std::optional<HttpFailure> begin(const HttpServer& server, const HttpRequest& request,
                                     Clock::time_point& deadline) {
        if (!is_connected_to(server)) {
            close();
            stream_.emplace(Socket(io_));
            auto failed = server.socket.empty() ? connect(server, request, deadline)
                                                : connect_locally(server.socket);
            if (failed) return failed;
            buffer_.reserve(read_bytes);
            connected_to_ = server;
        }
        auto message = to_beast(server, request);
        for (http::request_serializer<http::string_body> writer(message);;) {
            const auto error = wait(deadline, [&](auto handler) {
                http::async_write_some(*stream_, writer, std::move(handler));
            });
            // A member rejects a far too large body without reading it, and disconnects.
            const bool hung_up =
                error == asio::error::broken_pipe || error == asio::error::connection_reset;
            if (hung_up && request.body.size() > unsent_bytes_max) return std::nullopt;
            if (error) return fail(error, "cannot send the request");
            if (options_.extends_deadline && request.body.size() > unsent_bytes_max)
                deadline = Clock::now() + request.time_limit;
            if (writer.is_done()) return std::nullopt;
        }
    }

    std::optional<HttpFailure> connect_locally(const std::string& path) {
        const auto descriptor = connect_at(path);
        if (!descriptor) {
            return HttpFailure{.kind = HttpFailure::Kind::refused,
                               .message = "cannot connect: " + descriptor.error().message(),
                               .cause = descriptor.error().message(),
                               .is_inaccessible = descriptor.error().value() == EACCES};
        }
        stream_->socket().assign({AF_UNIX, 0}, *descriptor);
        return std::nullopt;
    }

    std::optional<HttpFailure> connect(const HttpServer& server, const HttpRequest& request,
                                       Clock::time_point deadline) {
        Result<std::shared_ptr<const tls::Keyring>, ConfigError> keyring;
        if (server.load_keyring) keyring = server.load_keyring();
        if (!keyring) return HttpFailure{HttpFailure::Kind::bad_file, keyring.error().what};
        DialOptions options{.addresses = {server.address},
                            .lookup_limit = request.lookup_limit.value_or(request.time_limit),
                            .deadline = deadline};
        options.stagger = std::min(options.stagger, request.time_limit / 4);
        options.fresh_within = std::min(request.time_limit / 2, options_.fresh_within);
        // If each new lookup made the caller skip it, a healthy member might never be tried.
        if (!resolution_of(server.address).addresses.empty())
            options.lookup_limit = request.time_limit;
        options.rotation = options_.rotation;
        std::optional<DialResult> dialled;
        std::ignore = wait(Clock::time_point::max(), [&](auto handler) {
            dial_ = dial(io_, options, [&dialled, handler](DialResult result) {
                dialled.emplace(std::move(result));
                handler(error_code());
            });
        });
        if (!dialled) return HttpFailure{HttpFailure::Kind::interrupted, "interrupted"};
        if (dialled->has_error()) return failure_to_dial(dialled->error());
        options_.rotation->restore((*dialled)->at);
        if (!is_numeric(server.address)) chosen_ = (*dialled)->at;
        stream_->socket() = std::move((*dialled)->socket);
        error_code ignored;
        stream_->socket().set_option(asio::ip::tcp::no_delay(true), ignored);
        ::setsockopt(stream_->socket().native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT,
                     &unsent_bytes_max, sizeof unsent_bytes_max);
        if (server.load_keyring) {
            const auto error = wait(deadline, [&](auto handler) {
                stream_->async_handshake(*keyring, tls::Session::Side::dials, server.address.host,
                                         std::move(handler));
            });
            if (error) return fail(error, "TLS handshake failed");
        }
        return std::nullopt;
    }

    // Reads the head of the final response. A proxy may send interim responses (1xx) first.
    template <class Parser>
    std::optional<HttpFailure> read_head(std::optional<Parser>& parser,
                                         boost::optional<std::uint64_t> body_limit,
                                         Clock::time_point deadline) {
        do {
            if (parser && Clock::now() >= deadline)
                return fail(beast::error::timeout, "no response");
            parser.emplace().body_limit(body_limit);
            parser->header_limit(response_head_bytes_max);
            const auto error = wait(deadline, [&](auto handler) {
                http::async_read_header(*stream_, buffer_, *parser, std::move(handler));
            });
            if (error) return fail(error, "no response");
        } while (parser->get().result_int() < 200);
        if (options_.requires_revision && is_success_without_revision(parser->get()))
            return fail_as_non_member();
        return std::nullopt;
    }

    template <class Parser>
    std::optional<HttpFailure> pump(Parser& parser, std::chrono::milliseconds idle_limit,
                                    const std::function<bool(std::string_view)>& on_piece) {
        std::array<char, read_bytes> piece{};
        while (!parser.is_done()) {
            parser.get().body().data = piece.data();
            parser.get().body().size = piece.size();
            auto error = wait(Clock::now() + idle_limit, [&](auto handler) {
                http::async_read_some(*stream_, buffer_, parser, std::move(handler));
            });
            if (error == http::error::need_buffer) error = {};
            const auto received = piece.size() - parser.get().body().size;
            if (received > 0 && !on_piece({piece.data(), received})) return std::nullopt;
            if (error) return fail(error, "the stream was closed");
        }
        return std::nullopt;
    }

    template <class Start>
    error_code wait(Clock::time_point deadline, Start start) {
        error_code result;
        bool done = false;
        bool is_late = false;
        interrupted_ = false;
        io_.restart();
        const auto finish = [&] {
            done = true;
            timer_.cancel();
            if (interrupt_.is_open()) interrupt_.cancel();
        };
        // The socket is closed, because cancelling would miss an operation between two steps.
        const auto abort_step = [&] {
            finish();
            dial_.reset();
            error_code ignored;
            stream_->socket().close(ignored);
        };
        start([&](error_code error, auto&&...) {
            result = error;
            finish();
        });
        timer_.expires_at(deadline);
        timer_.async_wait([&](error_code error) {
            if (error || done) return;
            is_late = true;
            abort_step();
        });
        if (interrupt_.is_open()) {
            interrupt_.async_wait(asio::posix::descriptor_base::wait_read, [&](error_code error) {
                if (error || done) return;
                interrupted_ = true;
                abort_step();
            });
        }
        io_.run();
        // Even if the step succeeded at the last moment, the socket has been closed.
        if (is_late) return beast::error::timeout;
        return interrupted_ ? asio::error::operation_aborted : result;
    }

    HttpFailure fail(error_code error, const std::string& step) {
        const tls::Session* session = stream_->session();
        const bool in_handshake = !connected_to_;
        const bool is_refused =
            session != nullptr &&
            (in_handshake ? !session->failure_reason().empty() : session->was_refused());
        const std::string why =
            error == beast::error::timeout ? "timed out" : stream_->describe(error);
        const std::string cause =
            error == http::error::end_of_stream ? stream_->describe(asio::error::eof) : why;
        close();

        using Kind = HttpFailure::Kind;
        const auto failure = [&](Kind kind, const std::string& message) {
            return HttpFailure{kind, message, cause, !in_handshake};
        };
        if (interrupted_) return failure(Kind::interrupted, "interrupted");
        if (is_refused)
            return failure(why == tls::not_tls_reason ? Kind::no_tls : Kind::certificate_rejected,
                           why);
        if (in_handshake) return failure(Kind::handshake_failed, step + ": " + why);
        return failure(error == beast::error::timeout ? Kind::timed_out : Kind::broken,
                       step + ": " + why);
    }

    HttpFailure fail_as_non_member() {
        close();
        return {
            .kind = HttpFailure::Kind::refused,
            .message =
                "not a Gavel server: the response has no Gavel-Revision header; if a proxy removed "
                "it, the request may have been applied",
            .was_sent = true,
            .was_answered = true,
            .is_inaccessible = true};
    }

    void close() {
        stream_.reset();
        buffer_.clear();
        connected_to_.reset();
    }

    HttpOptions options_;
    asio::io_context io_{1};
    asio::posix::stream_descriptor interrupt_{io_};
    asio::steady_timer timer_{io_};
    std::optional<tls::Stream<Socket>> stream_{};
    std::shared_ptr<void> dial_{};
    std::optional<Address> chosen_{};  // This is the IP address in use, if the server has a name.
    beast::flat_buffer buffer_{unparsed_bytes_max};
    std::optional<HttpServer> connected_to_{};
    bool interrupted_ = false;
};

HttpClient::HttpClient(const HttpOptions& options)
    : connection_(std::make_unique<Connection>(options)) {}
HttpClient::~HttpClient() = default;
HttpClient::HttpClient(HttpClient&&) noexcept = default;
HttpClient& HttpClient::operator=(HttpClient&&) noexcept = default;

void HttpClient::rotate_address() { connection_->rotate_address(); }

Result<HttpResponse, HttpFailure> HttpClient::send(const HttpServer& server,
                                                   const HttpRequest& request) {
    return connection_->send(server, request);
}

Result<HttpResponse, HttpFailure> HttpClient::stream(
    const HttpServer& server, const HttpRequest& request,
    const std::function<bool(std::string_view)>& on_piece) {
    return connection_->stream(server, request, on_piece);
}

}  // namespace gavel::net
