#include "cli/output/terminal_filter.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::cli {
namespace {

// Replacing a stream's buffer would otherwise forget a failed write.
std::streambuf* exchange_buffer(std::ostream& stream, std::streambuf* buffer) {
    const auto state = stream.rdstate();
    std::streambuf* previous = stream.rdbuf(buffer);
    stream.setstate(state);
    return previous;
}

}  // namespace

std::string escape_bidi_controls(std::string text) {
    if (text.find('\xE2') == std::string::npos) return text;  // Each begins with this byte.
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
    std::string text(verbatim.text);
    if (buffer != stream.rdbuf()) text = escape_bidi_controls(std::move(text));
    if (is_ready && buffer->sputn(text.data(), std::ssize(text)) != std::ssize(text))
        stream.setstate(std::ios::badbit);
    return stream;
}

}  // namespace gavel::cli
