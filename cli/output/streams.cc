#include "cli/output/streams.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <ctime>
#include <ostream>
#include <utility>

#include "base/hex.h"
#include "base/utf8.h"
#include "cli/common/text.h"
#include "cli/process/signals.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

// Replacing a stream's buffer would otherwise forget a failed write.
std::streambuf* exchange_buffer(std::ostream& stream, std::streambuf* buffer) {
    const auto state = stream.rdstate();
    std::streambuf* previous = stream.rdbuf(buffer);
    stream.setstate(state);
    return previous;
}

using std::chrono::milliseconds;

constexpr std::size_t unwritten_bytes_max = 64U << 10U;
constexpr milliseconds write_time_max{20};
constexpr milliseconds exit_grace_period{500};

// While this object exists, the signal interrupts this thread's system calls and has no other
// effect.
class InterruptingSignal {
public:
    explicit InterruptingSignal(int signal) : signal_(signal) {
        struct sigaction nothing{};
        nothing.sa_handler = [](int) {};
        ::sigaction(signal, &nothing, &action_before_);
        sigset_t one;
        sigemptyset(&one);
        sigaddset(&one, signal);
        ::pthread_sigmask(SIG_UNBLOCK, &one, &mask_before_);
    }
    ~InterruptingSignal() {
        ::pthread_sigmask(SIG_SETMASK, &mask_before_, nullptr);
        ::sigaction(signal_, &action_before_, nullptr);
    }
    InterruptingSignal(const InterruptingSignal&) = delete;
    InterruptingSignal& operator=(const InterruptingSignal&) = delete;

private:
    int signal_;
    struct sigaction action_before_{};
    sigset_t mask_before_{};
};

// Removes the written bytes from `text`. Returns false if the descriptor has failed.
bool write_some(int descriptor, std::string_view& text, std::size_t bytes_max) {
    const auto count = ::write(descriptor, text.data(), std::min(text.size(), bytes_max));
    if (count < 0) return errno == EINTR || errno == EAGAIN;
    text.remove_prefix(static_cast<std::size_t>(count));
    return true;
}

// A write to a descriptor with O_NONBLOCK does not wait by itself.
bool await_writable(int descriptor, milliseconds timeout) {
    pollfd sink{.fd = descriptor, .events = POLLOUT, .revents = 0};
    return ::poll(&sink, 1, static_cast<int>(timeout.count())) > 0;
}

// A terminal reports that it is writable when only a few bytes fit, and other processes may fill a
// pipe first. O_NONBLOCK would affect all who share the descriptor, so a timer interrupts the
// write.
bool write_briefly(int descriptor, std::string_view& text) {
    const InterruptingSignal alarm(SIGURG);
    sigevent event{};
    event.sigev_notify = SIGEV_THREAD_ID;
    event.sigev_signo = SIGURG;
    event._sigev_un._tid = ::gettid();
    timer_t timer{};
    if (::timer_create(CLOCK_MONOTONIC, &event, &timer) != 0)
        return !await_writable(descriptor, write_time_max) ||
               write_some(descriptor, text, PIPE_BUF);
    const timespec period{.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(write_time_max).count()};
    const itimerspec repeating{.it_interval = period, .it_value = period};
    ::timer_settime(timer, 0, &repeating, nullptr);
    const bool is_ok = write_some(descriptor, text, text.size());
    ::timer_delete(timer);
    return is_ok;
}

}  // namespace

std::string escape_bidi_controls(std::string text) {
    if (!text.contains('\xE2')) return text;  // Each begins with this byte.
    std::string safe;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t start = at;
        const bool is_candidate = utf8_length(std::string_view(text).substr(at)) == 3;
        const char32_t point = is_candidate ? next_code_point(text, at) : 0;
        if (!is_candidate) ++at;
        if ((point >= 0x202A && point <= 0x202E) || (point >= 0x2066 && point <= 0x2069))
            safe += "\\u" + hex(point, 4);
        else
            safe.append(text, start, at - start);
    }
    return safe;
}

std::string escape_for_terminal(std::string_view text) {
    std::string safe;
    while (!text.empty()) {
        const std::size_t length = utf8_length(text);
        const std::string_view character = text.substr(0, std::max<std::size_t>(length, 1));
        // A carriage return by itself would let text overwrite the start of its line.
        const bool is_layout = character == "\n" || character == "\t" || text.starts_with("\r\n");
        if (is_layout || (length != 0 && !begins_with_control(character))) {
            safe += character;
        } else {
            // The code point of a control character is its last byte.
            const auto code = static_cast<unsigned char>(character.back());
            safe += length != 0 && code >= 0x7F ? "\\u" + hex(code, 4) : "\\x" + hex(code, 2);
        }
        text.remove_prefix(character.size());
    }
    return escape_bidi_controls(std::move(safe));
}

TerminalFilter::TerminalFilter(std::ostream& stream)
    : stream_(stream), terminal_(exchange_buffer(stream, this)) {}

TerminalFilter::~TerminalFilter() { exchange_buffer(stream_, terminal_); }

std::streambuf* TerminalFilter::unfiltered(const std::ostream& stream) {
    const auto* filter = dynamic_cast<const TerminalFilter*>(stream.rdbuf());
    return filter != nullptr ? filter->terminal_ : stream.rdbuf();
}

// Each write is escaped by itself. Halves of a character are invalid, so two writes cannot combine
// into a control character.
std::streamsize TerminalFilter::xsputn(const char* text, std::streamsize count) {
    const std::string safe = escape_for_terminal({text, static_cast<std::size_t>(count)});
    return terminal_->sputn(safe.data(), std::ssize(safe)) == std::ssize(safe) ? count : 0;
}

TerminalFilter::int_type TerminalFilter::overflow(int_type character) {
    if (character == traits_type::eof()) return traits_type::not_eof(character);
    const char one = traits_type::to_char_type(character);
    return xsputn(&one, 1) == 1 ? character : traits_type::eof();
}

int TerminalFilter::sync() { return terminal_->pubsync(); }

std::ostream& operator<<(std::ostream& stream, Verbatim verbatim) {
    const std::ostream::sentry is_ready(stream);
    std::streambuf* const buffer = TerminalFilter::unfiltered(stream);
    const bool is_filtered = buffer != stream.rdbuf();
    const std::string escaped = is_filtered ? escape_bidi_controls(std::string(verbatim.text)) : "";
    const std::string_view text = is_filtered ? escaped : verbatim.text;
    if (is_ready && buffer->sputn(text.data(), std::ssize(text)) != std::ssize(text))
        stream.setstate(std::ios::badbit);
    return stream;
}

OutputBuffer::OutputBuffer(int descriptor)
    : descriptor_(descriptor), is_terminal_(::isatty(descriptor) == 1) {}

std::size_t OutputBuffer::write_within(std::string_view text, milliseconds timeout) const {
    const InterruptingSignal no_reader(SIGPIPE);
    const auto deadline = Clock::now() + timeout;
    for (std::string_view rest = text; write_briefly(descriptor_, rest) && !rest.empty();) {
        const auto left = std::chrono::ceil<milliseconds>(deadline - Clock::now());
        if (left <= milliseconds{0}) return text.size() - rest.size();
        await_writable(descriptor_, std::min(left, write_time_max));
    }
    return text.size();
}

std::streamsize OutputBuffer::xsputn(const char* text, std::streamsize count) {
    const std::string_view added(text, static_cast<std::size_t>(count));
    if (added.size() >= unwritten_bytes_max) return sync() == 0 && write_all(added) ? count : 0;
    unwritten_ += added;
    const bool is_due =
        unwritten_.size() >= unwritten_bytes_max || (is_terminal_ && added.contains('\n'));
    return is_due && sync() != 0 ? 0 : count;
}

OutputBuffer::int_type OutputBuffer::overflow(int_type character) {
    if (character == traits_type::eof()) return traits_type::not_eof(character);
    const char one = traits_type::to_char_type(character);
    return xsputn(&one, 1) == 1 ? character : traits_type::eof();
}

int OutputBuffer::sync() {
    const bool is_written = write_all(unwritten_);
    unwritten_.clear();
    return is_written ? 0 : -1;
}

bool OutputBuffer::write_all(std::string_view text) {
    const bool may_block = !are_signals_held_back() && !is_told_to_end();
    while (!text.empty()) {
        if (!(may_block ? write_some(descriptor_, text, text.size())
                        : write_briefly(descriptor_, text)))
            return false;
        if (text.empty()) break;
        await_writable(descriptor_, write_time_max);
        if (!is_told_to_end()) continue;
        if (!exit_deadline_) exit_deadline_ = Clock::now() + exit_grace_period;
        if (Clock::now() >= *exit_deadline_) return false;
    }
    return true;
}

std::size_t write_within(std::ostream& stream, std::string_view text, milliseconds timeout) {
    if (text.empty()) return 0;
    if (const auto* buffer = dynamic_cast<const OutputBuffer*>(TerminalFilter::unfiltered(stream)))
        return buffer->write_within(text, timeout);
    stream << Verbatim{text} << std::flush;
    return text.size();
}

std::string message_line(const std::string& message, Tone tone, bool color) {
    return painted("gavel:", tone, color) + ' ' +
           escape_bidi_controls(printable(tls::redact_for_log(message))) + '\n';
}

void MessageQueue::say(const std::string& message, Tone tone) {
    // Warnings may accumulate for days, so they are limited. Errors end the command, so they are
    // few.
    constexpr std::size_t pending_bytes_max = 4'096;
    if (tone != Tone::bad && pending_.size() > pending_bytes_max) return;
    pending_ += message_line(message, tone, color_);
    has_pending_error_ = has_pending_error_ || tone == Tone::bad;
    write_pending();
}

void MessageQueue::write_pending() {
    pending_.erase(0, write_within(err_, pending_, {}));
    has_pending_error_ = has_pending_error_ && has_pending();
}

void MessageQueue::finish() {
    write_within(err_, pending_, std::chrono::seconds{has_pending_error_ ? 2 : 0});
}

}  // namespace gavel::cli
