#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/peers/frame.h"
#include "paxos/types.h"
#include "tls/stream.h"

namespace gavel::daemon {

// One TCP connection to another member: frames in, frames out, until it breaks. Knows nothing of
// what they mean. Lives as long as an operation of its is under way; touched by the core thread.
class Connection : public std::enable_shared_from_this<Connection> {
public:
    struct Events {
        std::function<void(const Frame&)> on_frame{};
        std::function<void()> on_read{};  // After the last frame of what was read at once.
        std::function<void()> on_written{};
        // It broke, or what arrived is not to be trusted. At most once, and not after close().
        std::function<void(const std::string& why)> on_broken{};
    };

    Connection(boost::asio::ip::tcp::socket socket, std::size_t payload_max);

    // Both come before start(), and neither calls back after close(). `trouble` is empty when the
    // handshake has succeeded.
    void listen_in(std::function<void(bool begins_a_handshake)> done);
    void shake_hands(std::shared_ptr<const tls::Keyring> keyring, tls::Session::Side side,
                     std::function<void(const std::string& trouble)> done);
    // Null: it speaks plain.
    tls::Session* session() const { return stream_.session(); }
    std::optional<paxos::MemberId> named_member{};  // Its certificate was found to name that one.
    bool has_said_hello = false;                    // The other side.

    // `unacknowledged`: how long the other side's kernel may leave bytes unacknowledged.
    void start(Events events, std::chrono::milliseconds unacknowledged);
    void set_payload_max(std::size_t bytes) { decoder_.set_payload_max(bytes); }

    // It breaks when the kernel has had to repeat bytes, and no answer comes for so long. TCP
    // would try at growing intervals, long after a cut has healed. A slow line is no stall.
    void break_if_stalled(std::chrono::milliseconds patience);

    // Before start(): its first bytes are those of a method of HTTP. No hello is as long as they
    // say.
    bool speaks_http();
    // Likewise: drops what has arrived, sends as much of the text as leaves at once, and closes.
    void close_with_text(std::string_view text);

    // The other side has closed its end, whatever is still to be read.
    bool has_hung_up();

    // One write at a time: not while writing().
    void write(FrameKind kind, std::vector<std::string> pieces);
    // The same for a batch behind which nothing waits. If the kernel takes it whole, no event
    // follows.
    void write_last(std::vector<std::string> pieces);
    bool writing() const { return !header_.empty(); }
    // Of all frames so far, the one being written included.
    std::uint64_t bytes_taken() const { return bytes_taken_; }
    // The other side's kernel has acknowledged at least so many of them.
    std::uint64_t bytes_arrived();

    // No event follows.
    void close();
    // A last frame, then closes.
    void close_with(FrameKind kind, std::string last_words);
    bool has_ended() const { return closed_ || leaving_; }

private:
    bool is_stalled(std::chrono::milliseconds patience);
    void read();
    void on_bytes(std::size_t count);
    void take_frame(FrameKind kind, std::vector<std::string> pieces);
    void write_from(std::size_t sent);
    void drop_frame();
    void written();
    void broken(const std::string& why);

    tls::Stream<boost::asio::ip::tcp::socket> stream_;
    boost::asio::ip::tcp::socket& socket_ = stream_.socket();
    boost::asio::steady_timer stall_timer_{socket_.get_executor()};
    std::chrono::milliseconds stalled_for_{};
    FrameDecoder decoder_;
    Events events_{};
    std::string header_{};
    std::vector<std::string> pieces_{};
    std::uint64_t bytes_taken_ = 0;
    std::uint64_t bytes_written_ = 0;  // Of the frames that the kernel has whole.
    FrameKind last_kind_{};
    std::string last_words_{};
    bool closed_ = false;
    bool leaving_ = false;
};

}  // namespace gavel::daemon
