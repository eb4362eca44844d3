#include "daemon/http_call.h"

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <utility>

#include "daemon/stop_request.h"
#include "net/dial.h"
#include "tls/stream.h"

namespace gavel::daemon {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

constexpr std::uint64_t answer_bytes_max = 1 << 20;

// Connect, write, read: each step starts the next, and the first error ends it. Beast only parses
// here: its streams and its writer would be a fifth of this room's time to compile.
class Exchange {
public:
    Exchange(asio::io_context& io, const Address& to, const std::string& method_and_target,
             const std::string& fields, const std::string& body)
        : to_(to),
          stream_(asio::ip::tcp::socket(io)),
          request_(method_and_target + " HTTP/1.1\r\nHost: " + to_string(to) + "\r\n" + fields +
                   "Content-Type: application/json\r\nConnection: close\r\nContent-Length: " +
                   std::to_string(body.size()) + "\r\n\r\n" + body) {
        parser_.body_limit(answer_bytes_max);
    }

    void start(asio::io_context& io, net::Turns& turns,
               const std::shared_ptr<const tls::Keyring>& keyring) {
        dialling_ = net::dial(
            io, {.addresses = {to_}, .turns = &turns}, [this, keyring](net::DialResult dialled) {
                if (!dialled) {
                    trouble_ = dialled.error().why;
                    ended_ = true;
                    return;
                }

                stream_.socket() = std::move(dialled->socket);
                if (!keyring) return write();
                stream_.async_shake_hands(
                    keyring, tls::Session::Side::dials, to_.host,
                    [this](error_code error, std::size_t) { error ? end(error) : write(); });
            });
    }

    bool ended() const { return ended_; }
    bool has_written() const { return has_written_; }
    const std::string& trouble() const { return trouble_; }
    HttpAnswer answer() { return {parser_.get().result_int(), std::move(parser_.get().body())}; }

private:
    void write() {
        has_written_ = true;
        asio::async_write(stream_, asio::buffer(request_), [this](error_code error, std::size_t) {
            if (error) return end(error);
            read();
        });
    }
    void read() {
        stream_.async_read_some(asio::buffer(piece_), [this](error_code error, std::size_t count) {
            if (error == asio::error::eof && parser_.got_some()) {
                parser_.put_eof(error);
            } else if (!error) {
                error = parse({piece_.data(), count});
            }
            error || parser_.is_done() ? end(error) : read();
        });
    }
    error_code parse(std::string_view more) {
        unparsed_ += more;
        error_code error;
        while (!error && !unparsed_.empty() && !parser_.is_done()) {
            unparsed_.erase(0, parser_.put(asio::buffer(std::as_const(unparsed_)), error));
        }
        if (unparsed_.size() > answer_bytes_max) return http::error::buffer_overflow;
        return error == http::error::need_more ? error_code() : error;
    }
    void end(error_code error) {
        if (error) trouble_ = stream_.describe(error);
        ended_ = true;
    }

    const Address to_;
    std::shared_ptr<void> dialling_{};
    tls::Stream<asio::ip::tcp::socket> stream_;
    const std::string request_;
    http::response_parser<http::string_body> parser_{};
    std::array<char, 4'096> piece_{};
    std::string unparsed_{};
    std::string trouble_{};
    bool has_written_ = false;
    bool ended_ = false;
};

}  // namespace

Result<HttpAnswer, HttpSilence> http_call(const Address& to, const std::string& method_and_target,
                                          const std::string& fields, const std::string& body,
                                          std::chrono::milliseconds within, net::Turns& turns,
                                          const std::shared_ptr<const tls::Keyring>& keyring) {
    asio::io_context io(1);
    Exchange exchange(io, to, method_and_target, fields, body);
    exchange.start(io, turns, keyring);
    const auto deadline = std::chrono::steady_clock::now() + within;
    while (!exchange.ended() && std::chrono::steady_clock::now() < deadline &&
           !is_asked_to_stop()) {
        io.run_for(std::chrono::milliseconds(50));
    }
    if (!exchange.ended()) return HttpSilence{"timed out", exchange.has_written()};
    if (!exchange.trouble().empty()) return HttpSilence{exchange.trouble(), exchange.has_written()};
    return exchange.answer();
}

}  // namespace gavel::daemon
