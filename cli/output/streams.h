#pragma once

#include <chrono>
#include <cstddef>
#include <iosfwd>
#include <optional>
#include <streambuf>
#include <string>
#include <string_view>

#include "cli/common/tone.h"

// Everything that gavel writes to standard output and standard error passes these classes.
namespace gavel::cli {

// Escapes everything that could control a terminal, and keeps tabs and line ends. DEL and the C1
// controls become escapes such as \u009b, because JSON may contain them and must stay valid.
std::string escape_for_terminal(std::string_view text);

// Escapes Unicode's embeddings, overrides and isolates, such as \u202e, which reorder the rest of a
// line. Right-to-left text does not need them.
std::string escape_bidi_controls(std::string text);

// While this object exists, all text that is written to the stream passes escape_for_terminal(), so
// no command can forget it. run_gavel() owns one for each output stream that is a terminal.
class TerminalFilter : public std::streambuf {
public:
    explicit TerminalFilter(std::ostream& stream);
    ~TerminalFilter() override;
    TerminalFilter(const TerminalFilter&) = delete;
    TerminalFilter& operator=(const TerminalFilter&) = delete;

    // Returns the stream's own buffer, whether or not it has a filter.
    static std::streambuf* unfiltered(const std::ostream& stream);

protected:
    std::streamsize xsputn(const char* text, std::streamsize count) override;
    int_type overflow(int_type character) override;
    int sync() override;

private:
    std::ostream& stream_;
    std::streambuf* terminal_;
};

// Marks text with gavel's own control sequences, such as colours, so that the filter applies only
// escape_bidi_controls(). Any other part of it must have passed printable().
struct Verbatim {
    std::string_view text;
};
std::ostream& operator<<(std::ostream& stream, Verbatim verbatim);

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

// Returns the line that shows a message. It must be written as Verbatim.
std::string message_line(const std::string& message, Tone tone, bool color);

// Writes messages to standard error without waiting for a slow reader. What cannot be written at
// once is queued and written later, in order. `gavel lock` owns it and uses it on the main thread.
class MessageQueue {
public:
    MessageQueue(std::ostream& err, bool color) : err_(err), color_(color) {}

    void say(const std::string& message, Tone tone = Tone::plain);
    bool has_pending() const { return !pending_.empty(); }
    // Writes as much of the queue as possible, and blocks only briefly.
    void write_pending();
    // Makes a last attempt. It waits up to two seconds if an error is still queued.
    void finish();

private:
    std::ostream& err_;
    bool color_;
    std::string pending_;
    bool has_pending_error_ = false;
};

}  // namespace gavel::cli
