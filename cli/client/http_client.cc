#include "cli/client/http_client.h"

#include <fcntl.h>
#include <netinet/tcp.h>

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

#include "cli/client/credentials.h"
#include "cli/output/text.h"
#include "net/dial.h"
#include "net/local_socket.h"
#include "net/names.h"
#include "net/turns.h"
#include "tls/stream.h"

namespace gavel::cli {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;
using Clock = std::chrono::steady_clock;
using Socket = asio::generic::stream_protocol::socket;

namespace {

// Streamed bodies (watches and backups) have no size limit, except those of error responses.
constexpr std::uint64_t body_max_bytes = 256ULL << 20;
constexpr std::size_t error_body_max_bytes = 1U << 20;
constexpr std::size_t read_bytes = 64
                                   << 10;  // Beast reads only as much as its buffer has room for.
// Beast's limits leave out the lines around chunks, and it keeps a line until its end has come.
constexpr std::size_t unparsed_bytes_max = 1U << 20;
// What waits in the kernel leaves without a sign of progress.
constexpr unsigned unsent_bytes_max = 16 << 10;

// Beast would reserve whatever length a server announces. Memory is to follow what has come.
struct GrowingBody : http::string_body {
    struct reader : http::string_body::reader {
        using http::string_body::reader::reader;
        void init(const boost::optional<std::uint64_t>&, error_code& error) { error = {}; }
    };
};

http::request<http::string_body> to_beast(const Endpoint& endpoint, const HttpRequest& request) {
    http::request<http::string_body> message{http::string_to_verb(request.method), request.target,
                                             11};
    message.set(http::field::host, endpoint.authority());
    message.set(http::field::user_agent, "gavel/" GAVEL_VERSION);
    for (const auto& [name, value] : request.headers) message.set(name, value);
    message.body() = request.body;
    message.prepare_payload();
    return message;
}

template <class Message>
HttpResponse head_of(const Message& message) {
    HttpResponse response{.status = static_cast<int>(message.result_int())};
    for (const auto& field : message) {
        response.headers[lower(field.name_string())] = std::string(field.value());
    }
    return response;
}

// An error may be a proxy's, but only a member can report success.
bool is_foreign(const http::response_header<>& head) {
    return head.result_int() < 400 && head.count("Gavel-Revision") == 0;
}

// One for all clients of the process: a keep-alive has no time to find dead addresses anew.
net::Turns& address_turns() {
    static net::Turns turns;
    return turns;
}

HttpFailure failure_to_dial(const net::DialFailure& failure) {
    using Kind = net::DialFailure::Kind;
    if (failure.kind == Kind::lookup_late) return {HttpFailure::Kind::lookup_late, failure.why};
    if (failure.kind == Kind::no_address)
        return {.kind = HttpFailure::Kind::refused, .message = failure.why, .is_barred = true};
    return {HttpFailure::Kind::refused, "cannot connect: " + failure.why};
}

}  // namespace

std::string_view HttpResponse::header(const std::string& lower_case_name) const {
    const auto found = headers.find(lower_case_name);
    return found == headers.end() ? std::string_view() : std::string_view(found->second);
}

// The part that knows Beast. Each step starts one asynchronous operation and runs the loop until it
// is done: that is what gives time limits and the interrupt to code that reads like blocking calls.
class HttpClient::Connection {
public:
    explicit Connection(int interrupt_fd) {
        // A copy, since the descriptor object closes what it is given.
        if (interrupt_fd >= 0) interrupt_.assign(::fcntl(interrupt_fd, F_DUPFD_CLOEXEC, 0));
    }

    Result<HttpResponse, HttpFailure> send(const Endpoint& endpoint, const HttpRequest& request) {
        auto deadline = Clock::now() + request.time_limit;
        if (auto failed = begin(endpoint, request, deadline)) return *std::move(failed);

        std::optional<http::response_parser<GrowingBody>> with_head;
        if (auto failed = read_head(with_head, body_max_bytes, deadline)) return *std::move(failed);
        auto& parser = *with_head;
        for (std::size_t counted = 0; !parser.is_done();) {
            // A trickle is no progress: another member may do better.
            if (const std::size_t size = parser.get().body().size(); size >= counted + read_bytes) {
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
        const Endpoint& endpoint, const HttpRequest& request,
        const std::function<bool(std::string_view)>& on_piece) {
        close();
        auto deadline = Clock::now() + request.header_limit.value_or(request.time_limit);
        if (auto failed = begin(endpoint, request, deadline)) return *std::move(failed);
        std::optional<http::response_parser<http::buffer_body>> with_head;
        if (auto failed = read_head(with_head, boost::none, deadline)) return *std::move(failed);
        auto& parser = *with_head;

        HttpResponse response = head_of(parser.get());
        const auto keep_error = [&response](std::string_view piece) {
            response.body += piece;
            return response.body.size() < error_body_max_bytes;
        };
        if (request.on_partial && !response.header("gavel-partial").empty()) request.on_partial();
        auto failed = response.status == 200 ? pump(parser, request.time_limit, on_piece)
                                             : pump(parser, request.time_limit, keep_error);
        close();
        if (failed) return *std::move(failed);
        return response;
    }

    void leave_address() {
        if (!chosen_) return;
        address_turns().put_last(*std::exchange(chosen_, std::nullopt));
        close();
    }

private:
    // Connects if need be and writes the request; progress puts the deadline off. Nothing in the
    // result: go on.
    std::optional<HttpFailure> begin(const Endpoint& endpoint, const HttpRequest& request,
                                     Clock::time_point& deadline) {
        if (connected_to_ != endpoint) {
            close();
            stream_.emplace(Socket(io_));
            auto failed = endpoint.is_socket() ? connect_at(endpoint.socket)
                                               : connect(endpoint, request, deadline);
            if (failed) return failed;
            buffer_.reserve(read_bytes);
            connected_to_ = endpoint;
        }
        auto message = to_beast(endpoint, request);
        for (http::request_serializer<http::string_body> writer(message);;) {
            const auto error = wait(deadline, [&](auto handler) {
                http::async_write_some(*stream_, writer, std::move(handler));
            });
            // A member refuses a body that is far too large before it has read it, and hangs up.
            const bool hung_up =
                error == asio::error::broken_pipe || error == asio::error::connection_reset;
            if (hung_up && request.body.size() > unsent_bytes_max) return std::nullopt;
            if (error) return fail(error, "cannot send the request");
            if (request.body.size() > unsent_bytes_max)
                deadline = Clock::now() + request.time_limit;
            if (writer.is_done()) return std::nullopt;
        }
    }

    std::optional<HttpFailure> connect_at(const std::string& path) {
        const auto descriptor = net::connect_at(path);
        if (!descriptor) {
            return HttpFailure{.kind = HttpFailure::Kind::refused,
                               .message = "cannot connect: " + descriptor.error().message(),
                               .is_barred = descriptor.error().value() == EACCES};
        }
        stream_->socket().assign({AF_UNIX, 0}, *descriptor);
        return std::nullopt;
    }

    std::optional<HttpFailure> connect(const Endpoint& endpoint, const HttpRequest& request,
                                       Clock::time_point deadline) {
        const auto keyring = keyring_for(endpoint);
        if (!keyring) return HttpFailure{HttpFailure::Kind::bad_file, keyring.error().text};
        net::DialOptions options{.addresses = {endpoint.address()},
                                 .lookup_limit = request.lookup_limit.value_or(request.time_limit),
                                 .deadline = deadline};
        options.stagger = std::min(options.stagger, request.time_limit / 4);
        // An old address may be another cluster's by now, and no handshake would show it.
        options.fresh_within = std::min(request.time_limit / 2, std::chrono::milliseconds(1'000));
        // Passed over for each new lookup, a healthy member might never be asked.
        if (!net::known_of(endpoint.address()).addresses.empty())
            options.lookup_limit = request.time_limit;
        options.turns = &address_turns();
        std::optional<net::DialResult> dialled;
        wait(Clock::time_point::max(), [&](auto handler) {
            dialling_ = net::dial(io_, options, [&dialled, handler](net::DialResult result) {
                dialled.emplace(std::move(result));
                handler(error_code());
            });
        });
        if (!dialled) return HttpFailure{HttpFailure::Kind::interrupted, "interrupted"};
        if (dialled->has_error()) return failure_to_dial(dialled->error());
        address_turns().put_back((*dialled)->at);
        if (!is_numeric(endpoint.address())) chosen_ = (*dialled)->at;
        stream_->socket() = std::move((*dialled)->socket);
        error_code ignored;
        stream_->socket().set_option(asio::ip::tcp::no_delay(true), ignored);
        ::setsockopt(stream_->socket().native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT,
                     &unsent_bytes_max, sizeof unsent_bytes_max);
        if (endpoint.is_secure) {
            const auto error = wait(deadline, [&](auto handler) {
                stream_->async_shake_hands(*keyring, tls::Session::Side::dials, endpoint.host,
                                           std::move(handler));
            });
            if (error) return fail(error, "TLS handshake failed");
        }
        return std::nullopt;
    }

    // Of the final answer: a proxy may send interim ones (1xx) before it.
    template <class Parser>
    std::optional<HttpFailure> read_head(std::optional<Parser>& parser,
                                         boost::optional<std::uint64_t> body_limit,
                                         Clock::time_point deadline) {
        do {
            if (parser && Clock::now() >= deadline)
                return fail(beast::error::timeout, "no response");
            parser.emplace().body_limit(body_limit);
            const auto error = wait(deadline, [&](auto handler) {
                http::async_read_header(*stream_, buffer_, *parser, std::move(handler));
            });
            if (error) return fail(error, "no response");
        } while (parser->get().result_int() < 200);
        if (is_foreign(parser->get())) return fail_as_foreign();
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
        // Cancelling would miss an operation that stands between two of its steps.
        const auto break_off = [&] {
            finish();
            dialling_.reset();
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
            break_off();
        });
        if (interrupt_.is_open()) {
            interrupt_.async_wait(asio::posix::descriptor_base::wait_read, [&](error_code error) {
                if (error || done) return;
                interrupted_ = true;
                break_off();
            });
        }
        io_.run();
        // A step that has just succeeded still leaves a closed socket.
        if (is_late) return beast::error::timeout;
        return interrupted_ ? asio::error::operation_aborted : result;
    }

    HttpFailure fail(error_code error, const std::string& what) {
        const tls::Session* session = stream_->session();
        const bool in_handshake = !connected_to_;
        const bool is_refused = session != nullptr && (in_handshake ? !session->trouble().empty()
                                                                    : session->was_refused());
        const std::string why =
            error == beast::error::timeout ? "timed out" : stream_->describe(error);
        close();
        using Kind = HttpFailure::Kind;
        if (interrupted_) return {Kind::interrupted, "interrupted"};
        if (is_refused) return {why == tls::speaks_no_tls ? Kind::no_tls : Kind::distrusted, why};
        if (in_handshake) return {Kind::unshaken, what + ": " + why};
        return {error == beast::error::timeout ? Kind::timed_out : Kind::broken, what + ": " + why};
    }

    HttpFailure fail_as_foreign() {
        close();
        return {HttpFailure::Kind::refused,
                "not a Gavel server: the response has no Gavel-Revision header; if a proxy removed "
                "it, the request may have been applied",
                true, true};
    }

    void close() {
        stream_.reset();
        buffer_.clear();
        connected_to_.reset();
    }

    asio::io_context io_{1};
    asio::posix::stream_descriptor interrupt_{io_};
    asio::steady_timer timer_{io_};
    std::optional<tls::Stream<Socket>> stream_{};
    std::shared_ptr<void> dialling_{};
    std::optional<Address> chosen_{};  // Among the addresses of a name.
    beast::flat_buffer buffer_{unparsed_bytes_max};
    std::optional<Endpoint> connected_to_{};
    bool interrupted_ = false;
};

HttpClient::HttpClient(int interrupt_fd)
    : connection_(std::make_unique<Connection>(interrupt_fd)) {}
HttpClient::~HttpClient() = default;
HttpClient::HttpClient(HttpClient&&) noexcept = default;
HttpClient& HttpClient::operator=(HttpClient&&) noexcept = default;

void HttpClient::leave_address() { connection_->leave_address(); }

Result<HttpResponse, HttpFailure> HttpClient::send(const Endpoint& endpoint,
                                                   const HttpRequest& request) {
    return connection_->send(endpoint, request);
}

Result<HttpResponse, HttpFailure> HttpClient::stream(
    const Endpoint& endpoint, const HttpRequest& request,
    const std::function<bool(std::string_view)>& on_piece) {
    return connection_->stream(endpoint, request, on_piece);
}

}  // namespace gavel::cli
