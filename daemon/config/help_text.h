#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

// Formats `gaveld --help`, `gaveld recover --help` and the template of the configuration file.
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

// Returns all options of gaveld with their defaults, for --help and the manual page.
std::vector<HelpGroup> option_help();
// Explains where options can be set and how their values are written.
std::string_view option_syntax();

// Returns the gaveld.toml that is installed for the service. It explains every option.
std::string config_template();
inline constexpr const char* config_template_call = "__config";

}  // namespace gavel::daemon
