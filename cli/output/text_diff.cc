#include "cli/output/text_diff.h"

#include <algorithm>
#include <cstdint>
#include <mdspan>
#include <vector>

namespace gavel::cli {

namespace {

using Lines = std::vector<std::string_view>;

// The time and memory of a comparison grow with the product of the two numbers of lines.
constexpr std::size_t line_pairs_max = 4'000'000;
constexpr std::size_t context_lines = 3;

struct LineEdit {
    char mark{};  // ' ', '-' or '+'
    std::string_view line{};
};

// Each with the end of line that it has: a text that lacks its last one differs from one that does
// not.
Lines split_into_lines(std::string_view text) {
    Lines lines;
    while (!text.empty()) {
        const auto end = std::min(text.find('\n'), text.size() - 1) + 1;
        lines.push_back(text.substr(0, end));
        text.remove_prefix(end);
    }
    return lines;
}

void add_edits(std::vector<LineEdit>& edits, char mark, Lines::const_iterator first,
               Lines::const_iterator last) {
    for (; first != last; ++first) edits.push_back({mark, *first});
}

// Debian's diff library, dtl 1.20, does not compile with GCC 16 or clang 22.
void compare(std::vector<LineEdit>& edits, const Lines& from, const Lines& to) {
    if ((from.size() + 1) * (to.size() + 1) > line_pairs_max) {
        add_edits(edits, '-', from.begin(), from.end());
        add_edits(edits, '+', to.begin(), to.end());
        return;
    }
    // common[i, j] is the length of the longest common subsequence of from[i..] and to[j..].
    std::vector<std::uint32_t> lengths((from.size() + 1) * (to.size() + 1));
    const std::mdspan common(lengths.data(), from.size() + 1, to.size() + 1);
    for (std::size_t i = from.size(); i-- > 0;) {
        for (std::size_t j = to.size(); j-- > 0;) {
            common[i, j] = from[i] == to[j] ? common[i + 1, j + 1] + 1
                                            : std::max(common[i + 1, j], common[i, j + 1]);
        }
    }
    for (std::size_t i = 0, j = 0; i < from.size() || j < to.size();) {
        if (i < from.size() && j < to.size() && from[i] == to[j]) {
            edits.push_back({' ', from[i++]});
            ++j;
        } else if (j == to.size() || (i < from.size() && common[i + 1, j] >= common[i, j + 1])) {
            edits.push_back({'-', from[i++]});
        } else {
            edits.push_back({'+', to[j++]});
        }
    }
}

std::vector<LineEdit> line_edits_between(const Lines& from, const Lines& to) {
    const auto [differs, other] = std::ranges::mismatch(from, to);
    const auto same = differs - from.begin();
    Lines rest_from(differs, from.end());
    Lines rest_to(other, to.end());
    std::size_t tail = 0;
    while (tail < std::min(rest_from.size(), rest_to.size()) &&
           rest_from[rest_from.size() - tail - 1] == rest_to[rest_to.size() - tail - 1]) {
        ++tail;
    }
    rest_from.resize(rest_from.size() - tail);
    rest_to.resize(rest_to.size() - tail);

    std::vector<LineEdit> edits;
    add_edits(edits, ' ', from.begin(), from.begin() + same);
    compare(edits, rest_from, rest_to);
    add_edits(edits, ' ', from.end() - static_cast<std::ptrdiff_t>(tail), from.end());
    return edits;
}

std::string range(std::size_t first, std::size_t count) {
    // An empty range names the line before it.
    return std::to_string(count == 0 ? first : first + 1) + ',' + std::to_string(count);
}

// The edits from `first` to `last`; before them stand so many lines of each text.
std::string hunk(const std::vector<LineEdit>& edits, std::size_t first, std::size_t last,
                 std::size_t from_before, std::size_t to_before) {
    std::size_t from_count = 0;
    std::size_t to_count = 0;
    std::string body;
    for (std::size_t i = first; i < last; ++i) {
        const auto& [mark, line] = edits[i];
        if (mark != '+') ++from_count;
        if (mark != '-') ++to_count;
        body += mark;
        body += line;
        if (!line.ends_with('\n')) body += "\n\\ No newline at end of file\n";
    }
    return "@@ -" + range(from_before, from_count) + " +" + range(to_before, to_count) + " @@\n" +
           body;
}

}  // namespace

std::string text_diff(std::string_view from, std::string_view to) {
    const auto edits = line_edits_between(split_into_lines(from), split_into_lines(to));
    const auto changed = [&](std::size_t i) { return edits[i].mark != ' '; };
    std::string text;
    std::size_t from_before = 0;
    std::size_t to_before = 0;
    std::size_t at = 0;  // Up to here, lines are counted.
    const auto count_to = [&](std::size_t end) {
        for (; at < end; ++at) {
            if (edits[at].mark != '+') ++from_before;
            if (edits[at].mark != '-') ++to_before;
        }
    };
    for (std::size_t i = 0; i < edits.size(); ++i) {
        if (!changed(i)) continue;
        const std::size_t first = std::max(at, i - std::min(i, context_lines));
        std::size_t last = i + 1;  // Behind the last change that is near enough to the one before.
        for (std::size_t j = last; j < std::min(edits.size(), last + 2 * context_lines + 1); ++j) {
            if (changed(j)) last = j + 1;
        }
        const std::size_t end = std::min(edits.size(), last + context_lines);
        count_to(first);
        text += hunk(edits, first, end, from_before, to_before);
        count_to(end);
        i = end - 1;
    }
    return text;
}

}  // namespace gavel::cli
