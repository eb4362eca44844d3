#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

// Formats `gaveld --help` and `gaveld recover --help`.
namespace gavel::daemon {

// An example is "--listen HOST:PORT".
struct HelpRow {
    std::string term{};
    std::string text{};
};

struct HelpGroup {
    std::string title{};
    std::vector<HelpRow> rows{};
};

// Breaks the text into lines of at most `width` bytes, each beginning with `prefix`.
std::string wrap_text(std::string_view text, std::string_view prefix, std::size_t width);

// Returns each group after an empty line. All descriptions start in the same column; a term that
// is too long for that has a line of its own.
std::string render_help(const std::vector<HelpGroup>& groups);

}  // namespace gavel::daemon
