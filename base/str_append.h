#pragma once

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gavel {

// Formats a number without allocating.
class DecimalText {
public:
    explicit DecimalText(std::uint64_t number)
        : size_(static_cast<std::size_t>(
              std::to_chars(digits_.data(), digits_.data() + digits_.size(), number).ptr -
              digits_.data())) {}
    // NOLINTNEXTLINE(google-explicit-constructor)
    operator std::string_view() const { return {digits_.data(), size_}; }

private:
    std::array<char, 20> digits_{};
    std::size_t size_;
};

// Appends all pieces with one resize, and inlines the copying of literals, because a response has
// about forty pieces. No piece may point into `onto`.
template <class... Pieces>
[[gnu::always_inline]] inline void str_append(std::string& onto, const Pieces&... pieces) {
    [&onto](auto... views) __attribute__((always_inline)) {
        const std::size_t before = onto.size();
        onto.resize(before + (views.size() + ...));
        char* at = onto.data() + before;
        ((std::char_traits<char>::copy(at, views.data(), views.size()), at += views.size()), ...);
    }
    (std::string_view(pieces)...);
}

}  // namespace gavel
