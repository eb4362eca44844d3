#include "daemon/config/help_text.h"

#include <sstream>

#include "base/utf8.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t text_column = 32;
constexpr std::size_t help_width = 100;

std::string render_row(const HelpRow& row) {
    const std::string term = "  " + row.term;
    std::string text = wrap_text(row.text, std::string(text_column, ' '), help_width);
    const std::size_t columns = count_characters(term);
    if (columns + 2 > text_column) return term + '\n' + text;
    return text.replace(0, columns, term);
}

}  // namespace

std::string wrap_text(std::string_view text, std::string_view prefix, std::size_t width) {
    std::istringstream words{std::string(text)};
    std::string lines;
    std::string line;
    for (std::string word; words >> word;) {
        if (!line.empty() && line.size() + 1 + word.size() > width) {
            lines += line + '\n';
            line.clear();
        }
        line.append(line.empty() ? prefix : " ").append(word);
    }
    return lines + line + '\n';
}

std::string render_help(const std::vector<HelpGroup>& groups) {
    std::string text;
    for (const HelpGroup& group : groups) {
        text += '\n' + group.title + ":\n";
        for (const HelpRow& row : group.rows) text += render_row(row);
    }
    return text;
}

}  // namespace gavel::daemon
