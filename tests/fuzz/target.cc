#include "tests/fuzz/target.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include "base/hash.h"
#include "base/prng.h"

namespace gavel::fuzz {

void demand(bool holds, const char* claim) {
    if (holds) return;
    std::cerr << "gavel-fuzz: broken: " << claim << '\n';
    std::abort();
}

std::string_view take_until(std::string_view& input, std::string_view mark) {
    const std::string_view taken = input.substr(0, input.find(mark));
    input.remove_prefix(std::min(input.size(), taken.size() + mark.size()));
    return taken;
}

std::vector<std::string_view> in_pieces(std::string_view input) {
    Prng prng(hash64(input));
    const std::size_t most = prng.between(1, 16) + input.size() / 256;
    std::vector<std::string_view> pieces;
    while (!input.empty()) {
        pieces.push_back(input.substr(0, prng.between(1, most)));
        input.remove_prefix(pieces.back().size());
    }
    return pieces;
}

std::string repeated(std::string_view piece, std::size_t times) {
    std::string text;
    for (std::size_t i = 0; i < times; ++i) text += piece;
    return text;
}

std::string numbered(std::string_view before, std::string_view after, std::size_t times) {
    std::string text;
    for (std::size_t i = 0; i < times; ++i) text.append(before).append(std::to_string(i)) += after;
    return text;
}

}  // namespace gavel::fuzz
