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

// What a connection holds for its client until the client has taken it.
namespace gavel::api {

// One answer. A small body is copied behind the head; a large one is held, and counts.
class AnswerOutput {
public:
    // Empty, with the room of the answer before.
    std::string& begin_head();
    void take_body(Response& response, Budget& answers);
    std::array<boost::asio::const_buffer, 2> buffers() const;
    bool holds_a_share() const { return share_ != nullptr; }
    void drop_from_head(std::size_t bytes) { text_.erase(0, bytes); }
    void on_written();
    void give_back_room(bool all);

private:
    std::string text_;
    Bytes shared_body_;
    std::string own_body_;
    Budget::Share share_;
};

// The pieces of a stream, in order.
class StreamOutput {
public:
    using Piece = std::shared_ptr<const std::string>;

    void add(Piece piece);
    // Some of those that wait. They count until on_written().
    std::vector<boost::asio::const_buffer> begin_write();
    void on_written(std::size_t count);
    // Empty unless exactly one piece waits, and no write is under way.
    std::string_view sole_piece() const;
    // The kernel has taken that many bytes of it. They count until on_written().
    void drop_from_sole_piece(std::size_t count);
    // What has gathered so far is not the client's fault.
    void excuse() { excused_ = bytes_; }
    // The same for a large piece, but only for one until the client has taken everything.
    void excuse_once();

    bool has_more() const { return !queue_.empty(); }
    bool is_writing() const { return !leaving_.empty(); }
    std::size_t bytes() const { return bytes_; }
    std::size_t excused() const { return excused_; }

private:
    std::vector<Piece> queue_;
    std::vector<Piece> leaving_;  // In the write under way.
    std::size_t bytes_{};         // Of both.
    std::size_t excused_{};
    bool is_excused_once_{};
};

// How far the client has got with all that was written to it.
class OutputProgress {
public:
    static constexpr std::size_t stride_bytes = 64U << 10U;
    struct Made {
        bool any{};
        bool a_stride{};
    };

    void begin_write() { is_writing_ = true; }
    void on_part(std::size_t so_far) { writing_ = so_far; }
    void end_write(std::size_t count);
    // Since the last look.
    Made look(std::size_t unacknowledged);

    bool is_writing() const { return is_writing_; }
    std::uint64_t written() const { return written_; }

private:
    bool is_writing_{};
    std::size_t writing_{};         // Bytes of the write under way that the kernel has.
    std::uint64_t written_{};       // Those of all writes before it.
    std::uint64_t taken_{};         // By the client, at the last look.
    std::size_t unacknowledged_{};  // At that look.
    std::uint64_t last_stride_{};
};

}  // namespace gavel::api
