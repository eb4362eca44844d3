// gavel-draw: prints scripts for gavel-play (tests/levels/README.md).
#include <charconv>
#include <string_view>
#include <vector>

#include "script.h"

int main(int count, char** words) {
    std::ios::sync_with_stdio(false);
    const std::vector<std::string_view> wanted(words + 1, words + count);
    for (const std::string_view word : wanted) {
        std::uint64_t seed = 0;
        const char* end = word.data() + word.size();
        if (word == "written") {
            gavel::levels::print_written_scripts();
        } else if (!word.empty() && std::from_chars(word.data(), end, seed).ptr == end) {
            gavel::levels::print_drawn_script(seed);
        } else {
            std::cerr << "usage: gavel-draw (written | SEED)...    (tests/levels/README.md)\n";
            return 2;
        }
    }
}
