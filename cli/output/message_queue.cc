#include "cli/output/message_queue.h"

#include <chrono>
#include <cstddef>

#include "cli/output/output_buffer.h"

namespace gavel::cli {

void MessageQueue::say(const std::string& message, Tone tone) {
    // Warnings may accumulate for days, so they are limited. Errors end the command, so they are
    // few.
    constexpr std::size_t pending_bytes_max = 4'096;
    if (tone != Tone::bad && pending_.size() > pending_bytes_max) return;
    pending_ += context_.line_for(message, tone);
    has_pending_error_ = has_pending_error_ || tone == Tone::bad;
    write_pending();
}

void MessageQueue::write_pending() {
    pending_.erase(0, write_within(context_.err, pending_, {}));
    has_pending_error_ = has_pending_error_ && has_pending();
}

void MessageQueue::finish() {
    write_within(context_.err, pending_, std::chrono::seconds{has_pending_error_ ? 2 : 0});
}

}  // namespace gavel::cli
