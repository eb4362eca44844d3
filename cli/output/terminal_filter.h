#pragma once

#include <iosfwd>
#include <streambuf>
#include <string>
#include <string_view>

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

}  // namespace gavel::cli
