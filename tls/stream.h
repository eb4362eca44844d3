#pragma once

#include <sys/socket.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/socket_base.hpp>
#include <cerrno>
#include <memory>
#include <string>
#include <utility>

#include "tls/session.h"

namespace gavel::tls {

// A socket that carries plaintext until a handshake, and TLS afterwards. It replaces Asio's TLS
// stream, which keeps four buffers of 17 kB for each connection.
//
// One read and one write may be in progress. The owner must not move or destroy the stream until
// their handlers have run. It is used by one thread.
template <class Socket>
class Stream {
public:
    using executor_type = Socket::executor_type;
    using error_code = boost::system::error_code;

    explicit Stream(Socket socket) : socket_(std::move(socket)) {}

    executor_type get_executor() { return socket_.get_executor(); }
    Socket& socket() { return socket_; }
    // Returns null while the stream carries plaintext.
    Session* session() const { return session_.get(); }
    // Call this after a failed handshake, so that the peer's remaining bytes can be read and
    // discarded.
    void abandon_session() { session_.reset(); }

    std::string describe(error_code error) const {
        return session_ && !session_->failure_reason().empty() ? session_->failure_reason()
                                                               : error.message();
    }

    // Waits for the first bytes without consuming them, and calls done(is_tls). The next read
    // reports any error.
    template <class Done>
    void async_detect_tls(Done done, bool has_waited = false) {
        auto peek = [this, done = std::move(done), has_waited](error_code) mutable {
            // A handshake record of version 3.1 or later begins with these bytes, and no frame or
            // request does.
            std::array<char, 3> first{};
            const auto count = ::recv(socket_.native_handle(), first.data(), first.size(),
                                      MSG_PEEK | MSG_DONTWAIT);
            if (count < 0 && errno == EAGAIN) {
                return async_detect_tls(std::move(done), has_waited);
            }
            const bool needs_more = first[0] == '\x16' && count < 3 && !has_waited;
            if (needs_more || has_waited) set_low_watermark(needs_more ? 3 : 1);
            if (needs_more) return async_detect_tls(std::move(done), true);
            done(first[0] == '\x16' && first[1] == '\x03' && first[2] != '\0');
        };
        socket_.async_wait(boost::asio::socket_base::wait_read, std::move(peek));
    }

    // Takes the arguments of Session's constructor, and calls done(error, 0).
    template <class Done>
    void async_handshake(std::shared_ptr<const Keyring> keyring, Session::Side side,
                         std::string host, Done done) {
        session_ = std::make_unique<Session>(std::move(keyring), side, socket_.native_handle(),
                                             std::move(host));
        drive([](Session& session) { return session.handshake(); }, std::move(done), true);
    }

    template <class Buffers, class Done>
    void async_read_some(const Buffers& buffers, Done&& done) {
        if (!session_) return socket_.async_read_some(buffers, std::forward<Done>(done));
        const auto into = first_of<boost::asio::mutable_buffer>(buffers);
        const std::span space(static_cast<char*>(into.data()), into.size());
        drive([space](Session& session) { return session.read(space); }, std::forward<Done>(done),
              true);
    }

    template <class Buffers, class Done>
    void async_write_some(const Buffers& buffers, Done&& done) {
        if (!session_) return socket_.async_write_some(buffers, std::forward<Done>(done));
        // This is a separate statement, because `done` may own `buffers`.
        auto attempt = [buffers](Session& session) { return write_record(session, buffers); };
        drive(std::move(attempt), std::forward<Done>(done), true);
    }

private:
    template <class Buffer, class Buffers>
    static Buffer first_of(const Buffers& buffers) {
        const auto end = boost::asio::buffer_sequence_end(buffers);
        for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end; ++at) {
            if (const Buffer buffer(*at); buffer.size() > 0) return buffer;
        }
        return {};
    }

    // Each record costs a system call, so small pieces are gathered into one.
    template <class Buffers>
    static Session::Step write_record(Session& session, const Buffers& buffers) {
        const auto first = first_of<boost::asio::const_buffer>(buffers);
        if (first.size() >= record_bytes_max || first.size() == boost::asio::buffer_size(buffers)) {
            return session.write({static_cast<const char*>(first.data()), first.size()});
        }
        std::array<char, record_bytes_max> gathered;
        const std::size_t size = boost::asio::buffer_copy(boost::asio::buffer(gathered), buffers);
        return session.write({gathered.data(), size});
    }

    void set_low_watermark(int bytes) {
        error_code ignored;
        socket_.set_option(boost::asio::socket_base::receive_low_watermark(bytes), ignored);
    }

    template <class Attempt, class Done>
    void drive(Attempt attempt, Done done, bool is_first) {
        using Needs = Session::Step::Needs;
        // The descriptor of a closed socket may already belong to another connection.
        const Session::Step step =
            socket_.is_open() ? attempt(*session_)
                              : Session::Step{.error = boost::asio::error::operation_aborted};
        if (step.needs != Needs::nothing) {
            using Base = boost::asio::socket_base;
            return socket_.async_wait(
                step.needs == Needs::input ? Base::wait_read : Base::wait_write,
                [this, attempt = std::move(attempt),
                 done = std::move(done)](error_code error) mutable {
                    error ? done(error, 0) : drive(std::move(attempt), std::move(done), false);
                });
        }
        if (!is_first) return done(step.error, step.bytes);
        // Asio guarantees that no handler runs within the call that starts its operation.
        boost::asio::post(socket_.get_executor(), [done = std::move(done), step]() mutable {
            done(step.error, step.bytes);
        });
    }

    Socket socket_;
    std::unique_ptr<Session> session_{};
};

}  // namespace gavel::tls
