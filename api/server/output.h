#pragma once

#include <array>
#include <boost/asio/buffer.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/budget.h"
#include "api/http.h"

// These classes hold a connection's output until the client has received it. The connection owns
// them and uses them only on its HTTP thread.
namespace gavel::api {

// Holds one response. A small body is copied after the head. A large one is kept separately and
// counts against the response budget.
class ResponseOutput {
public:
    // Returns an empty buffer that keeps the capacity of the previous response.
    std::string& begin_head();
    void append_to_head(std::string_view text) { text_ += text; }
    void take_body(Response& response, Budget& budget);
    std::array<boost::asio::const_buffer, 2> buffers() const;
    bool holds_budget() const { return share_ != nullptr; }
    void drop_from_head(std::size_t bytes) { text_.erase(0, bytes); }
    void on_written();
    void shrink(bool all);

private:
    std::string text_;
    Bytes shared_body_;
    std::string own_body_;
    Budget::Share share_;
};

// Queues the pieces of a streamed response in order.
class StreamOutput {
public:
    using Piece = std::shared_ptr<const std::string>;

    void add(Piece piece);
    // Returns the buffers of the next few pieces. They count in bytes() until on_written().
    std::vector<boost::asio::const_buffer> begin_write();
    void on_written(std::size_t count);
    // Returns the queued piece if there is exactly one and no write is in progress, and otherwise
    // an empty view.
    std::string_view sole_piece() const;
    // Removes the bytes that the kernel has accepted. They count in bytes() until on_written().
    void drop_from_sole_piece(std::size_t count);
    // Exempts the queued bytes from the limit for slow clients, because the server delayed them.
    void exempt() { exempt_bytes_ = bytes_; }
    // Does the same for a large piece, but only once until the client has received everything.
    void exempt_once();

    bool has_more() const { return !queue_.empty(); }
    bool is_writing() const { return !in_flight_.empty(); }
    std::size_t bytes() const { return bytes_; }
    std::size_t exempt_bytes() const { return exempt_bytes_; }

private:
    std::vector<Piece> queue_;
    std::vector<Piece> in_flight_;  // These belong to the write in progress.
    std::size_t bytes_{};           // This counts queued and in-flight pieces.
    std::size_t exempt_bytes_{};
    bool has_exempted_piece_{};
};

// Tracks how much of the output the client has received.
class OutputProgress {
public:
    static constexpr std::size_t stride_bytes = 64U << 10U;
    struct Progress {
        bool any{};
        bool full_stride{};
    };

    void begin_write() { is_writing_ = true; }
    void on_part(std::size_t so_far) { partial_bytes_ = so_far; }
    void end_write(std::size_t count);
    // Returns the progress since the previous sample.
    Progress sample(std::size_t unacknowledged);

    bool is_writing() const { return is_writing_; }
    std::uint64_t written() const { return written_; }

private:
    bool is_writing_{};
    std::size_t partial_bytes_{};   // The kernel has accepted this many bytes of the current write.
    std::uint64_t written_{};       // This counts the bytes of all completed writes.
    std::uint64_t received_{};      // The client had received this many bytes at the last sample.
    std::size_t unacknowledged_{};  // This is the value of the last sample.
    std::uint64_t last_stride_{};
};

}  // namespace gavel::api
