#include "base/hex.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <charconv>

namespace gavel {

std::string hex(std::uint64_t number, std::size_t digits) {
    return absl::StrCat(absl::Hex(number, absl::kZeroPad16)).erase(0, 16 - digits);
}

std::optional<std::uint64_t> parse_hex(std::string_view text) {
    if (text.size() > 16) return std::nullopt;
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return number;
}

bool is_lower_hex(std::string_view text) {
    // Secrets pass through here, so the running time must not depend on the digits.
    unsigned others = 0;
    for (const char each : text) {
        const auto c = static_cast<unsigned char>(each);
        others |= static_cast<unsigned>(c - unsigned{'0'} > 9U) &
                  static_cast<unsigned>(c - unsigned{'a'} > 5U);
    }
    return others == 0;
}

std::string percent_encode(std::string_view text) {
    constexpr std::string_view unreserved =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~/";
    std::string encoded;
    for (const char c : text) {
        if (unreserved.contains(c)) {
            encoded += c;
        } else {
            encoded += '%' + absl::AsciiStrToUpper(hex(static_cast<unsigned char>(c), 2));
        }
    }
    return encoded;
}

std::optional<std::string> percent_decode(std::string_view text) {
    std::string decoded(text.substr(0, text.find('%')));
    for (std::size_t at = decoded.size(); at < text.size(); ++at) {
        if (text[at] != '%') {
            decoded += text[at];
            continue;
        }
        if (at + 2 >= text.size()) return std::nullopt;
        const auto byte = parse_hex(text.substr(at + 1, 2));
        if (!byte) return std::nullopt;
        decoded += static_cast<char>(*byte);
        at += 2;
    }
    return decoded;
}

}  // namespace gavel
