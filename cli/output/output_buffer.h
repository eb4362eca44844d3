#pragma once

#include <chrono>
#include <cstddef>
#include <iosfwd>
#include <optional>
#include <streambuf>
#include <string>
#include <string_view>

namespace gavel::cli {

// Buffers standard output or standard error. While a SignalQueue blocks the signals, a stalled
// reader would delay them forever. A write therefore fails once the process has been asked to exit
// and a short grace period has passed. main() owns the buffers.
class OutputBuffer : public std::streambuf {
public:
    explicit OutputBuffer(int descriptor);

    // Waits slightly longer than `patience` at most. Returns the number of bytes consumed, which is
    // all of them if the descriptor has failed. A closed pipe does not terminate the process.
    std::size_t write_within(std::string_view text, std::chrono::milliseconds timeout) const;

protected:
    std::streamsize xsputn(const char* text, std::streamsize count) override;
    int_type overflow(int_type character) override;
    int sync() override;

private:
    using Clock = std::chrono::steady_clock;

    bool write_all(std::string_view text);

    int descriptor_;
    bool is_terminal_;
    std::string unwritten_;
    std::optional<Clock::time_point> exit_deadline_;
};

// Calls OutputBuffer::write_within() if the stream has such a buffer. Otherwise, it writes all text
// at once. The text bypasses a TerminalFilter.
std::size_t write_within(std::ostream& stream, std::string_view text,
                         std::chrono::milliseconds timeout);

}  // namespace gavel::cli
