#pragma once

#include <chrono>
#include <cstddef>
#include <iosfwd>
#include <optional>
#include <streambuf>
#include <string>
#include <string_view>

namespace gavel::cli {

// The buffer of standard output or standard error. Where a SignalQueue holds the signals back, a
// reader that has stopped would hold them back for good. So a write fails once the process is told
// to end and the reader has had a last moment.
class Outlet : public std::streambuf {
public:
    explicit Outlet(int descriptor);

    // Waits that long and a moment more. Gives the bytes that are done with: all of them if the
    // descriptor has failed. A reader that has gone ends nothing.
    std::size_t write_within(std::string_view text, std::chrono::milliseconds patience) const;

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
    std::optional<Clock::time_point> last_moment_;
};

// As Outlet::write_within, if the stream has an outlet. Any other takes all at once.
std::size_t write_within(std::ostream& stream, std::string_view text,
                         std::chrono::milliseconds patience);

}  // namespace gavel::cli
