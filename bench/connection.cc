#include "bench/connection.h"

#include <boost/asio/buffer.hpp>
#include <cstring>

namespace gavel::bench {

namespace {
using Needs = tls::Session::Step::Needs;
constexpr std::size_t in_bytes_first = 8 * 1024;
}  // namespace

Connection::Connection(boost::asio::io_context& io, Handler& handler)
    : io_(io), handler_(handler), socket_(io), in_(in_bytes_first) {}

void Connection::open(const Endpoint& endpoint) {
    close();
    socket_ = boost::asio::ip::tcp::socket(io_);
    const std::uint64_t run = run_;
    socket_.async_connect(
        endpoint.at, [this, run, endpoint](const boost::system::error_code& error) {
            if (run != run_) return;
            if (error) return lose();
            boost::system::error_code ignored;
            socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
            socket_.non_blocking(true, ignored);
            if (!endpoint.keyring) return begin();
            session_ = std::make_unique<tls::Session>(endpoint.keyring, tls::Session::Side::dials,
                                                      socket_.native_handle(),
                                                      endpoint.at.address().to_string());
            shake_hands();
        });
}

void Connection::begin() {
    const std::uint64_t run = run_;
    open_ = true;
    handler_.on_open();
    if (run == run_) read();
}

void Connection::shake_hands() {
    const auto step = session_->handshake();
    if (step.needs != Needs::nothing) return await(step.needs, &Connection::shake_hands);
    step.error ? lose() : begin();
}

void Connection::write_records() {
    while (!out_.empty()) {
        const auto step = session_->write(out_);
        if (step.needs != Needs::nothing) return await(step.needs, &Connection::write_records);
        if (step.error) return;  // The read will tell.
        out_.erase(0, step.bytes);
    }
}

// As a chain of calls it would grow the stack for as long as records come.
void Connection::read_records() {
    for (const std::uint64_t run = run_; run == run_;) {
        if (in_size_ == in_.size()) in_.resize(in_.size() * 2);
        const auto step = session_->read({in_.data() + in_size_, in_.size() - in_size_});
        if (step.needs != Needs::nothing) return await(step.needs, &Connection::read_records);
        if (step.error) return lose();
        on_read(step.bytes);
    }
}

void Connection::await(Needs needs, void (Connection::*then)()) {
    socket_.async_wait(needs == Needs::input ? socket_.wait_read : socket_.wait_write,
                       [this, run = run_, then](const boost::system::error_code& error) {
                           if (run == run_) error ? lose() : (this->*then)();
                       });
}

void Connection::send(std::string_view bytes) {
    if (!open_) return;
    if (!out_.empty()) {
        out_.append(bytes);
        return;
    }
    if (session_) {
        out_.assign(bytes);
        return write_records();
    }
    boost::system::error_code error;
    const std::size_t sent = socket_.write_some(boost::asio::buffer(bytes), error);
    if (error && error != boost::asio::error::would_block) return;  // The read will tell.
    if (sent == bytes.size()) return;
    out_.assign(bytes.substr(sent));
    write_rest();
}

void Connection::write_rest() {
    const std::uint64_t run = run_;
    socket_.async_write_some(boost::asio::buffer(out_),
                             [this, run](const boost::system::error_code& error, std::size_t sent) {
                                 if (run != run_ || error) return;
                                 out_.erase(0, sent);
                                 if (!out_.empty()) write_rest();
                             });
}

void Connection::close() {
    ++run_;
    open_ = false;
    in_size_ = 0;
    out_.clear();
    session_.reset();
    boost::system::error_code ignored;
    socket_.close(ignored);
}

void Connection::read() {
    if (session_) return read_records();
    if (in_size_ == in_.size()) in_.resize(in_.size() * 2);
    const std::uint64_t run = run_;
    socket_.async_read_some(boost::asio::buffer(in_.data() + in_size_, in_.size() - in_size_),
                            [this, run](const boost::system::error_code& error, std::size_t count) {
                                if (run != run_) return;
                                if (error) return lose();
                                on_read(count);
                            });
}

void Connection::on_read(std::size_t count) {
    in_size_ += count;
    const std::uint64_t run = run_;
    const std::size_t done = handler_.on_bytes({in_.data(), in_size_});
    if (run != run_) return;
    in_size_ -= done;
    if (in_size_ > 0 && done > 0) std::memmove(in_.data(), in_.data() + done, in_size_);
    if (!session_) read();
}

void Connection::lose() {
    close();
    handler_.on_lost();
}

}  // namespace gavel::bench
