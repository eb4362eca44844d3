#pragma once

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gavel {

// A number as text, without an allocation.
class Numeral {
public:
    explicit Numeral(std::uint64_t number)
        : size_(static_cast<std::size_t>(
              std::to_chars(digits_.data(), digits_.data() + digits_.size(), number).ptr -
              digits_.data())) {}
    // NOLINTNEXTLINE(google-explicit-constructor)
    operator std::string_view() const { return {digits_.data(), size_}; }

private:
    std::array<char, 20> digits_{};
    std::size_t size_;
};

// Makes room once, and copies literals without a call: every answer has some forty pieces. None may
// lie in `onto`.
template <class... Pieces>
[[gnu::always_inline]] inline void append_joined(std::string& onto, const Pieces&... pieces) {
    [&onto](auto... views) __attribute__((always_inline)) {
        const std::size_t before = onto.size();
        onto.resize(before + (views.size() + ...));
        char* at = onto.data() + before;
        ((std::char_traits<char>::copy(at, views.data(), views.size()), at += views.size()), ...);
    }
    (std::string_view(pieces)...);
}

}  // namespace gavel
