#include "daemon/http_post.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <utility>

#include "daemon/stop_request.h"
#include "net/dial.h"

namespace gavel::daemon {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;

constexpr std::uint64_t answer_bytes_max = 1 << 20;

// Connect, write, read: each step starts the next, and the first error ends it.
class Exchange {
public:
    Exchange(asio::io_context& io, const Address& to, const std::string& target, std::string body)
        : to_(to), stream_(io) {
        request_ = {http::verb::post, target, 11, std::move(body)};
        request_.set(http::field::host, to_string(to));
        request_.set(http::field::content_type, "application/json");
        request_.set(http::field::connection, "close");
        request_.prepare_payload();
        parser_.body_limit(answer_bytes_max);
    }

    void start(asio::io_context& io, net::Turns& turns) {
        dialling_ =
            net::dial(io, {.addresses = {to_}, .turns = &turns}, [this](net::DialResult dialled) {
                if (!dialled) {
                    trouble_ = dialled.error().why;
                    ended_ = true;
                    return;
                }

                stream_.socket() = std::move(dialled->socket);
                write();
            });
    }

    bool ended() const { return ended_; }
    const std::string& trouble() const { return trouble_; }
    HttpAnswer answer() { return {parser_.get().result_int(), std::move(parser_.get().body())}; }

private:
    void write() {
        http::async_write(stream_, request_, [this](error_code error, std::size_t) {
            if (error) return end(error);
            read();
        });
    }
    void read() {
        http::async_read(stream_, buffer_, parser_,
                         [this](error_code error, std::size_t) { end(error); });
    }
    void end(error_code error) {
        if (error) trouble_ = error.message();
        ended_ = true;
    }

    const Address to_;
    std::shared_ptr<void> dialling_{};
    beast::tcp_stream stream_;
    http::request<http::string_body> request_{};
    http::response_parser<http::string_body> parser_{};
    beast::flat_buffer buffer_{};
    std::string trouble_{};
    bool ended_ = false;
};

}  // namespace

Result<HttpAnswer, HttpSilence> http_post(const Address& to, const std::string& target,
                                          std::string body, std::chrono::milliseconds within,
                                          net::Turns& turns) {
    asio::io_context io(1);
    Exchange exchange(io, to, target, std::move(body));
    exchange.start(io, turns);
    const auto deadline = std::chrono::steady_clock::now() + within;
    while (!exchange.ended() && std::chrono::steady_clock::now() < deadline &&
           !is_asked_to_stop()) {
        io.run_for(std::chrono::milliseconds(50));
    }
    if (!exchange.ended()) return HttpSilence{"no answer in time"};
    if (!exchange.trouble().empty()) return HttpSilence{exchange.trouble()};
    return exchange.answer();
}

}  // namespace gavel::daemon
