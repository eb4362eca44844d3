// gavel-draw prints scripts for gavel-play (see tests/conformance/levels/README.md).
#include <charconv>
#include <optional>
#include <string_view>
#include <vector>

#include "script.h"

namespace {

std::optional<std::uint64_t> number_in(std::string_view word) {
    std::uint64_t number = 0;
    const char* end = word.data() + word.size();
    if (word.empty() || std::from_chars(word.data(), end, number).ptr != end) return std::nullopt;
    return number;
}

int print_usage() {
    std::cerr
        << "usage: gavel-draw LEVEL (written | SEED)...    (tests/conformance/levels/README.md)\n";
    return 2;
}

}  // namespace

int main(int count, char** words) {
    std::ios::sync_with_stdio(false);
    const std::uint64_t level = count > 1 ? number_in(words[1]).value_or(0) : 0;
    if (level == 0 || level > gavel::statemachine::newest_level) return print_usage();
    for (const auto word : std::vector<std::string_view>(words + 2, words + count)) {
        if (word == "written") {
            gavel::levels::print_written_scripts(level);
        } else if (const auto seed = number_in(word)) {
            gavel::levels::print_drawn_script(level, *seed);
        } else {
            return print_usage();
        }
    }
}
