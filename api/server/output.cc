#include "api/server/output.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include "base/free_memory.h"

namespace gavel::api {
namespace {

constexpr std::size_t output_bytes_kept = 4'096;
constexpr std::size_t pieces_per_write = 32;

}  // namespace

std::string& ResponseOutput::begin_head() {
    text_.clear();
    return text_;
}

void ResponseOutput::take_body(Response& response, Budget& budget) {
    if (response.shared_body.size() > output_bytes_kept) {
        shared_body_ = response.shared_body;
        share_ = std::move(response.share);
    } else if (response.body.size() > output_bytes_kept) {
        own_body_ = std::move(response.body);
        share_ = budget.take(own_body_.size());
    } else {
        text_ += response.content();
    }
}

std::array<boost::asio::const_buffer, 2> ResponseOutput::buffers() const {
    const std::string_view body = own_body_.empty() ? shared_body_.view() : own_body_;
    return {boost::asio::buffer(text_), boost::asio::buffer(body)};
}

void ResponseOutput::on_written() {
    shared_body_ = {};
    free_memory(own_body_);
    share_.reset();
}

void ResponseOutput::shrink(bool all) {
    if (all || text_.capacity() > output_bytes_kept) free_memory(text_);
}

void StreamOutput::add(Piece piece) {
    bytes_ += piece->size();
    queue_.push_back(std::move(piece));
}

std::vector<boost::asio::const_buffer> StreamOutput::begin_write() {
    const auto count = std::min(queue_.size(), pieces_per_write);
    const auto end = queue_.begin() + static_cast<std::ptrdiff_t>(count);
    std::vector<boost::asio::const_buffer> buffers;
    buffers.reserve(count);
    for (auto at = queue_.begin(); at != end; ++at) {
        buffers.push_back(boost::asio::buffer(**at));
        in_flight_.push_back(std::move(*at));
    }
    queue_.erase(queue_.begin(), end);
    return buffers;
}

std::string_view StreamOutput::sole_piece() const {
    return queue_.size() == 1 && !is_writing() ? *queue_.front() : std::string_view();
}

void StreamOutput::drop_from_sole_piece(std::size_t count) {
    if (count == queue_.front()->size()) return queue_.clear();
    queue_.front() = std::make_shared<const std::string>(queue_.front()->substr(count));
}

void StreamOutput::on_written(std::size_t count) {
    in_flight_.clear();
    bytes_ -= count;
    exempt_bytes_ = std::min(exempt_bytes_, bytes_);
    if (bytes_ == 0) has_exempted_piece_ = false;
}

void StreamOutput::exempt_once() {
    if (!std::exchange(has_exempted_piece_, true)) exempt();
}

void OutputProgress::end_write(std::size_t count) {
    is_writing_ = false;
    written_ += count;
}

OutputProgress::Progress OutputProgress::sample(std::size_t unacknowledged) {
    // With TLS, the kernel holds more bytes than were written. For a Unix socket it reports memory,
    // which is many times the size of small events. A decrease therefore counts as progress, too.
    const bool has_decreased = unacknowledged < std::exchange(unacknowledged_, unacknowledged);
    const std::uint64_t accepted = written_ + partial_bytes_;
    const std::uint64_t received = accepted - std::min<std::uint64_t>(accepted, unacknowledged);
    const Progress progress{.any = std::exchange(received_, received) != received || has_decreased,
                            .full_stride = received >= last_stride_ + stride_bytes};
    if (progress.full_stride) last_stride_ = received;
    return progress;
}

}  // namespace gavel::api
