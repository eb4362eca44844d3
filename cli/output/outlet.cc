#include "cli/output/outlet.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <ctime>
#include <ostream>

#include "cli/lock/signals.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t unwritten_bytes_max = 64U << 10U;
constexpr milliseconds longest_write{20};
constexpr milliseconds time_for_last_words{500};

// While this object exists, the signal interrupts this thread's system calls and has no other
// effect.
class Harmless {
public:
    explicit Harmless(int signal) : signal_(signal) {
        struct sigaction nothing {};
        nothing.sa_handler = [](int) {};
        ::sigaction(signal, &nothing, &action_before_);
        sigset_t one;
        sigemptyset(&one);
        sigaddset(&one, signal);
        ::pthread_sigmask(SIG_UNBLOCK, &one, &mask_before_);
    }
    ~Harmless() {
        ::pthread_sigmask(SIG_SETMASK, &mask_before_, nullptr);
        ::sigaction(signal_, &action_before_, nullptr);
    }
    Harmless(const Harmless&) = delete;
    Harmless& operator=(const Harmless&) = delete;

private:
    int signal_;
    struct sigaction action_before_ {};
    sigset_t mask_before_{};
};

// Removes the written bytes from `text`. Returns false if the descriptor has failed.
bool write_some(int descriptor, std::string_view& text, std::size_t most) {
    const auto count = ::write(descriptor, text.data(), std::min(text.size(), most));
    if (count < 0) return errno == EINTR || errno == EAGAIN;
    text.remove_prefix(static_cast<std::size_t>(count));
    return true;
}

// A write to a descriptor with O_NONBLOCK does not wait by itself.
bool await_room(int descriptor, milliseconds patience) {
    pollfd sink{.fd = descriptor, .events = POLLOUT, .revents = 0};
    return ::poll(&sink, 1, static_cast<int>(patience.count())) > 0;
}

// A terminal reports that it is writable when only a few bytes fit, and other processes may fill a
// pipe first. O_NONBLOCK would affect all who share the descriptor, so a timer interrupts the
// write.
bool write_briefly(int descriptor, std::string_view& text) {
    const Harmless alarm(SIGURG);
    sigevent event{};
    event.sigev_notify = SIGEV_THREAD_ID;
    event.sigev_signo = SIGURG;
    event._sigev_un._tid = ::gettid();
    timer_t timer{};
    if (::timer_create(CLOCK_MONOTONIC, &event, &timer) != 0)
        return !await_room(descriptor, longest_write) || write_some(descriptor, text, PIPE_BUF);
    const timespec period{.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(longest_write).count()};
    const itimerspec again_and_again{.it_interval = period, .it_value = period};
    ::timer_settime(timer, 0, &again_and_again, nullptr);
    const bool works = write_some(descriptor, text, text.size());
    ::timer_delete(timer);
    return works;
}

}  // namespace

Outlet::Outlet(int descriptor) : descriptor_(descriptor), is_terminal_(::isatty(descriptor) == 1) {}

std::size_t Outlet::write_within(std::string_view text, milliseconds patience) const {
    const Harmless no_reader(SIGPIPE);
    const auto deadline = Clock::now() + patience;
    for (std::string_view rest = text; write_briefly(descriptor_, rest) && !rest.empty();) {
        const auto left = std::chrono::ceil<milliseconds>(deadline - Clock::now());
        if (left <= milliseconds{0}) return text.size() - rest.size();
        await_room(descriptor_, std::min(left, longest_write));
    }
    return text.size();
}

std::streamsize Outlet::xsputn(const char* text, std::streamsize count) {
    const std::string_view added(text, static_cast<std::size_t>(count));
    unwritten_ += added;
    const bool is_due = unwritten_.size() >= unwritten_bytes_max ||
                        (is_terminal_ && added.find('\n') != std::string_view::npos);
    return is_due && sync() != 0 ? 0 : count;
}

Outlet::int_type Outlet::overflow(int_type character) {
    if (character == traits_type::eof()) return traits_type::not_eof(character);
    const char one = traits_type::to_char_type(character);
    return xsputn(&one, 1) == 1 ? character : traits_type::eof();
}

int Outlet::sync() {
    const bool is_written = write_all(unwritten_);
    unwritten_.clear();
    return is_written ? 0 : -1;
}

bool Outlet::write_all(std::string_view text) {
    const bool may_block = !are_signals_held_back() && !is_told_to_end();
    while (!text.empty()) {
        if (!(may_block ? write_some(descriptor_, text, text.size())
                        : write_briefly(descriptor_, text)))
            return false;
        if (text.empty()) break;
        await_room(descriptor_, longest_write);
        if (!is_told_to_end()) continue;
        if (!last_moment_) last_moment_ = Clock::now() + time_for_last_words;
        if (Clock::now() >= *last_moment_) return false;
    }
    return true;
}

std::size_t write_within(std::ostream& stream, std::string_view text, milliseconds patience) {
    if (text.empty()) return 0;
    if (const auto* outlet = dynamic_cast<const Outlet*>(stream.rdbuf()))
        return outlet->write_within(text, patience);
    stream << text << std::flush;
    return text.size();
}

}  // namespace gavel::cli
