#include "cli/common/text.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <numeric>
#include <random>

#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::cli {

namespace {

// Levenshtein's distance, one row at a time, where swapping two neighbours costs two edits.
std::size_t edits_between(std::string_view a, std::string_view b) {
    std::vector<std::size_t> row(b.size() + 1);
    std::iota(row.begin(), row.end(), std::size_t{0});
    for (std::size_t i = 0; i < a.size(); ++i) {
        std::size_t diagonal = row[0];
        row[0] = i + 1;
        for (std::size_t j = 0; j < b.size(); ++j) {
            const std::size_t replaced = diagonal + (a[i] == b[j] ? 0 : 1);
            diagonal = row[j + 1];
            row[j + 1] = std::min({replaced, row[j] + 1, row[j + 1] + 1});
        }
    }
    return row.back();
}

std::string escape(char c) {
    if (c == '\n') return "\\n";
    if (c == '\t') return "\\t";
    return "\\x" + hex(static_cast<unsigned char>(c), 2);
}

// Returns how many of the first bytes are printable ASCII.
std::size_t count_plain_bytes(std::string_view text) {
    constexpr std::uint64_t ones = 0x0101'0101'0101'0101;
    std::size_t count = 0;
    for (std::uint64_t word = 0; text.size() - count >= sizeof word; count += sizeof word) {
        std::memcpy(&word, text.data() + count, sizeof word);
        // A byte above '~' or below ' ' sets a high bit in one of the three.
        if (((word | (word + ones) | (word - ones * ' ')) & ones * 0x80) != 0) break;
    }
    while (count < text.size() && text[count] >= ' ' && text[count] <= '~') ++count;
    return count;
}

}  // namespace

std::size_t append_printable(std::string& out, std::string_view text) {
    std::size_t shown = 0;
    while (!text.empty()) {
        std::size_t length = count_plain_bytes(text);
        if (length > 0) {
            out += text.substr(0, length);
            shown += length;
        } else if (utf8_length(text) > 0 && !begins_with_control(text)) {
            length = utf8_length(text);
            out += text.substr(0, length);
            ++shown;
        } else {
            length = std::max<std::size_t>(utf8_length(text), 1);
            // The code point of a control character is its last byte.
            const std::string escaped = escape(text[length - 1]);
            out += escaped;
            shown += escaped.size();
        }
        text.remove_prefix(length);
    }
    return shown;
}

std::string printable(std::string_view text) {
    std::string safe;
    append_printable(safe, text);
    return safe;
}

std::string printable_start(std::string_view text, std::size_t columns) {
    const std::string_view start = text.substr(0, columns + 1);
    if (columns == 0 || count_plain_bytes(start) < start.size())
        return shorten(printable(text.substr(0, bytes_for_columns(columns))), columns);
    std::string shown(text.substr(0, columns + 2));
    if (text.size() > columns) shown.replace(columns - 1, std::string::npos, "…");
    return shown;
}

std::size_t width(std::string_view text) { return count_characters(text); }

std::string nearest(std::string_view word, const std::vector<std::string>& candidates) {
    std::string best;
    // A third of the word may be wrong, and always two letters: "lokc" is "lock".
    std::size_t fewest = std::max<std::size_t>(2, word.size() / 3) + 1;
    for (const auto& candidate : candidates) {
        const std::size_t edits = edits_between(word, candidate);
        if (edits < fewest && edits < candidate.size()) {
            fewest = edits;
            best = candidate;
        }
    }
    return best;
}

std::string wrapped(std::string_view text, std::size_t columns) {
    if (columns == 0) return std::string(text);
    // Where the descriptions of a help text begin, if that leaves them room.
    const std::string hanging(columns >= 60 ? 30 : 6, ' ');
    std::string all;
    while (!text.empty()) {
        std::string line(text.substr(0, text.find('\n')));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        const std::string indent = line.starts_with(' ') ? hanging : "";
        while (width(line) > columns) {
            const std::size_t blank = line.rfind(' ', columns);
            if (blank == std::string::npos || blank <= line.find_first_not_of(' ')) break;
            all += line.substr(0, line.find_last_not_of(' ', blank) + 1) + '\n';
            line.replace(0, std::min(line.find_first_not_of(' ', blank), line.size()), indent);
        }
        all += line + '\n';
    }
    return all;
}

std::string trimmed(std::string text) {
    absl::StripAsciiWhitespace(&text);
    return text;
}

std::string lower(std::string text) {
    absl::AsciiStrToLower(&text);
    return text;
}

std::string random_id() {
    std::random_device entropy;
    std::string id;
    while (id.size() < 32) id += hex(entropy(), 8);
    return id;
}

}  // namespace gavel::cli
