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

// A socket that speaks plain until a handshake, and TLS from then on. Asio's own TLS stream keeps
// four buffers of 17 kB for each connection. One read and one write may be under way; the owner
// keeps the stream alive and in place until their handlers have run. Used by one thread.
template <class Socket>
class Stream {
public:
    using executor_type = typename Socket::executor_type;
    using error_code = boost::system::error_code;

    explicit Stream(Socket socket) : socket_(std::move(socket)) {}

    executor_type get_executor() { return socket_.get_executor(); }
    Socket& socket() { return socket_; }
    // Null: it speaks plain.
    Session* session() const { return session_.get(); }
    // After a failed handshake, so that what the other end still sends can be dropped.
    void abandon_session() { session_.reset(); }

    std::string describe(error_code error) const {
        return session_ && !session_->trouble().empty() ? session_->trouble() : error.message();
    }

    // Waits for the first bytes, and leaves them unread: done(begins_a_handshake). An error shows
    // at the next read.
    template <class Done>
    void async_listen_in(Done done, bool has_waited_for_more = false) {
        auto look = [this, done = std::move(done), has_waited_for_more](error_code) mutable {
            // A record of the handshake, of version 3.1 or later. No frame or request begins so.
            std::array<char, 3> first{};
            const auto count = ::recv(socket_.native_handle(), first.data(), first.size(),
                                      MSG_PEEK | MSG_DONTWAIT);
            if (count < 0 && errno == EAGAIN) {
                return async_listen_in(std::move(done), has_waited_for_more);
            }
            const bool needs_more = first[0] == '\x16' && count < 3 && !has_waited_for_more;
            if (needs_more || has_waited_for_more) wake_at(needs_more ? 3 : 1);
            if (needs_more) return async_listen_in(std::move(done), true);
            done(first[0] == '\x16' && first[1] == '\x03' && first[2] != '\0');
        };
        socket_.async_wait(boost::asio::socket_base::wait_read, std::move(look));
    }

    // As of Session's constructor: done(error, 0).
    template <class Done>
    void async_shake_hands(std::shared_ptr<const Keyring> keyring, Session::Side side,
                           std::string host, Done done) {
        session_ = std::make_unique<Session>(std::move(keyring), side, socket_.native_handle(),
                                             std::move(host));
        drive([](Session& session) { return session.shake_hands(); }, std::move(done), true);
    }

    template <class Buffers, class Done>
    void async_read_some(const Buffers& buffers, Done&& done) {
        if (!session_) return socket_.async_read_some(buffers, std::forward<Done>(done));
        const auto into = first_of<boost::asio::mutable_buffer>(buffers);
        const std::span room(static_cast<char*>(into.data()), into.size());
        drive([room](Session& session) { return session.read(room); }, std::forward<Done>(done),
              true);
    }

    template <class Buffers, class Done>
    void async_write_some(const Buffers& buffers, Done&& done) {
        if (!session_) return socket_.async_write_some(buffers, std::forward<Done>(done));
        // A statement of its own, since `buffers` may live in `done`.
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

    void wake_at(int bytes) {
        error_code ignored;
        socket_.set_option(boost::asio::socket_base::receive_low_watermark(bytes), ignored);
    }

    template <class Attempt, class Done>
    void drive(Attempt attempt, Done done, bool is_first) {
        using Needs = Session::Step::Needs;
        // The descriptor of a closed socket may be another connection's by now.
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
        // Asio promises that no handler runs within the call that begins its operation.
        boost::asio::post(socket_.get_executor(), [done = std::move(done), step]() mutable {
            done(step.error, step.bytes);
        });
    }

    Socket socket_;
    std::unique_ptr<Session> session_{};
};

}  // namespace gavel::tls
