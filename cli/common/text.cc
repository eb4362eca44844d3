#include "cli/common/text.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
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

}  // namespace

std::string printable(std::string_view text) {
    std::string safe;
    while (!text.empty()) {
        const std::size_t length = utf8_length(text);
        const std::string_view character = text.substr(0, std::max<std::size_t>(length, 1));
        if (length == 0 || begins_with_control(character)) {
            // The code point of a control character is its last byte.
            safe += escape(character.back());
        } else {
            safe += character;
        }
        text.remove_prefix(character.size());
    }
    return safe;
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
