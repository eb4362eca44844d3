#include "daemon/peers/frame.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstring>

#include "base/crc32c.h"
#include "base/framed_file.h"
#include "base/free_memory.h"
#include "base/invariant.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t room_min = 16 << 10;
constexpr std::size_t idle_buffer_max = 1 << 20;
constexpr std::size_t crc_at = 5;  // Length and kind stand before it.

std::uint32_t number_at(const char* bytes) {
    return boost::endian::load_little_u32(reinterpret_cast<const unsigned char*>(bytes));
}

bool is_kind(std::uint8_t kind) {
    return kind >= static_cast<std::uint8_t>(FrameKind::hello) &&
           kind <= static_cast<std::uint8_t>(FrameKind::farewell);
}

}  // namespace

std::string encode_frame_header(FrameKind kind, std::span<const std::string> pieces) {
    std::size_t length = 0;
    for (const auto& piece : pieces) length += piece.size();
    invariant(length <= frame_payload_max, "a frame is no larger than its receiver allows");

    std::string header;
    append_u32(header, static_cast<std::uint32_t>(length));
    header += static_cast<char>(kind);
    std::uint32_t crc = crc32c(header);
    for (const auto& piece : pieces) crc = crc32c(piece, crc);
    append_u32(header, crc);
    return header;
}

void append_message(std::string& batch, std::string_view message) {
    append_u32(batch, static_cast<std::uint32_t>(message.size()));
    batch.append(message);
}

std::string batch_head(std::uint64_t writes) {
    std::string head;
    append_u64(head, writes);
    return head;
}

Result<Batch, FrameError> read_batch(std::string_view payload) {
    Batch batch;
    if (!take_u64(payload, batch.writes)) return FrameError{"message batch without a header"};
    if (payload.empty()) return FrameError{"empty message batch"};
    while (!payload.empty()) {
        std::uint32_t length = 0;
        if (!take_u32(payload, length)) {
            return FrameError{"message batch truncated inside a length field"};
        }
        if (length == 0) return FrameError{"empty message in a batch"};
        if (length > payload.size()) return FrameError{"message longer than its batch"};
        batch.messages.push_back(payload.substr(0, length));
        payload.remove_prefix(length);
    }
    return batch;
}

FrameDecoder::FrameDecoder(std::size_t payload_max) : payload_max_(payload_max) {}

std::span<char> FrameDecoder::room() {
    if (begin_ == end_) {
        begin_ = end_ = 0;
        if (buffer_.size() > idle_buffer_max) free_memory(buffer_);
    }
    if (buffer_.size() - end_ < room_min && begin_ > 0) {
        std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
        end_ -= begin_;
        begin_ = 0;
    }
    if (buffer_.size() - end_ < room_min) {
        buffer_.resize(std::max(2 * buffer_.size(), 4 * room_min));
    }
    return {buffer_.data() + end_, buffer_.size() - end_};
}

void FrameDecoder::arrived(std::size_t bytes) {
    invariant(bytes <= buffer_.size() - end_, "no more bytes arrive than there was room for");
    end_ += bytes;
}

Result<std::optional<Frame>, FrameError> FrameDecoder::next() {
    const std::size_t there = end_ - begin_;
    if (there < frame_header_bytes) return std::optional<Frame>{};
    const char* header = buffer_.data() + begin_;
    const std::size_t length = number_at(header);
    const auto kind = static_cast<std::uint8_t>(header[4]);
    if (!is_kind(kind)) return FrameError{"unknown frame type " + std::to_string(kind)};
    if (length > payload_max_) {
        return FrameError{"frame of " + std::to_string(length) + " bytes exceeds the limit of " +
                          std::to_string(payload_max_) + " bytes"};
    }
    if (there < frame_header_bytes + length) return std::optional<Frame>{};

    const std::string_view payload(header + frame_header_bytes, length);
    if (number_at(header + crc_at) != crc32c(payload, crc32c({header, crc_at}))) {
        return FrameError{"frame checksum mismatch"};
    }
    begin_ += frame_header_bytes + length;
    return std::optional<Frame>{Frame{static_cast<FrameKind>(kind), payload}};
}

}  // namespace gavel::daemon
