#include "api/server/output.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include "base/let_go.h"

namespace gavel::api {
namespace {

constexpr std::size_t output_bytes_kept = 4'096;
constexpr std::size_t pieces_in_one_write = 32;

}  // namespace

std::string& AnswerOutput::begin_head() {
    text_.clear();
    return text_;
}

void AnswerOutput::take_body(Response& response, Budget& answers) {
    if (response.shared_body.size() > output_bytes_kept) {
        shared_body_ = response.shared_body;
        share_ = std::move(response.share);
    } else if (response.body.size() > output_bytes_kept) {
        own_body_ = std::move(response.body);
        share_ = answers.take(own_body_.size());
    } else {
        text_ += response.content();
    }
}

std::array<boost::asio::const_buffer, 2> AnswerOutput::buffers() const {
    const std::string_view body = own_body_.empty() ? shared_body_.view() : own_body_;
    return {boost::asio::buffer(text_), boost::asio::buffer(body)};
}

void AnswerOutput::on_written() {
    shared_body_ = {};
    let_go_of(own_body_);
    share_.reset();
}

void AnswerOutput::give_back_room(bool all) {
    if (all || text_.capacity() > output_bytes_kept) let_go_of(text_);
}

void StreamOutput::add(Piece piece) {
    bytes_ += piece->size();
    queue_.push_back(std::move(piece));
}

std::vector<boost::asio::const_buffer> StreamOutput::begin_write() {
    const auto count = std::min(queue_.size(), pieces_in_one_write);
    const auto end = queue_.begin() + static_cast<std::ptrdiff_t>(count);
    std::vector<boost::asio::const_buffer> buffers;
    buffers.reserve(count);
    for (auto at = queue_.begin(); at != end; ++at) {
        buffers.push_back(boost::asio::buffer(**at));
        leaving_.push_back(std::move(*at));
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
    leaving_.clear();
    bytes_ -= count;
    excused_ = std::min(excused_, bytes_);
    if (bytes_ == 0) is_excused_once_ = false;
}

void StreamOutput::excuse_once() {
    if (!std::exchange(is_excused_once_, true)) excuse();
}

void OutputProgress::end_write(std::size_t count) {
    is_writing_ = false;
    written_ += count;
}

OutputProgress::Made OutputProgress::look(std::size_t unacknowledged) {
    // With TLS the kernel holds more bytes than were written. Of a Unix socket it tells the memory,
    // which is many times the bytes of small events.
    const bool has_fallen = unacknowledged < std::exchange(unacknowledged_, unacknowledged);
    const std::uint64_t given = written_ + writing_;
    const std::uint64_t taken = given - std::min<std::uint64_t>(given, unacknowledged);
    const Made made{.any = std::exchange(taken_, taken) != taken || has_fallen,
                    .a_stride = taken >= last_stride_ + stride_bytes};
    if (made.a_stride) last_stride_ = taken;
    return made;
}

}  // namespace gavel::api
