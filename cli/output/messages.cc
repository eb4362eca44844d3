#include "cli/output/messages.h"

#include <chrono>
#include <cstddef>

#include "cli/output/outlet.h"

namespace gavel::cli {

void Messages::say(const std::string& message, Tone tone) {
    // Warnings may accumulate for days, so they are limited. Errors end the command, so they are
    // few.
    constexpr std::size_t owed_bytes_max = 4'096;
    if (tone != Tone::bad && owed_.size() > owed_bytes_max) return;
    owed_ += context_.line_for(message, tone);
    owes_bad_news_ = owes_bad_news_ || tone == Tone::bad;
    try_again();
}

void Messages::try_again() {
    owed_.erase(0, write_within(context_.err, owed_, {}));
    owes_bad_news_ = owes_bad_news_ && are_owed();
}

void Messages::finish() {
    write_within(context_.err, owed_, std::chrono::seconds{owes_bad_news_ ? 2 : 0});
}

}  // namespace gavel::cli
