#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace gavel {

// Names a state of the past: by its revision, a time, an age or a tag (docs/history.md).
struct Point {
    struct Time {
        std::int64_t ms{};  // This counts from 1970.
        bool operator==(const Time&) const = default;
    };
    struct Age {
        std::chrono::milliseconds before_now{};
        bool operator==(const Age&) const = default;
    };
    struct Tag {
        std::string name{};
        bool operator==(const Tag&) const = default;
    };
    std::variant<std::uint64_t, Time, Age, Tag> value{};
    bool operator==(const Point&) const = default;
};

// Accepts "6328759594012", "2027-01-08T22:00:00Z" (RFC 3339), "12h", "1d12h" and "release-7".
std::optional<Point> read_point(std::string_view text);

// A tag's name starts with a letter, which no other point does.
bool is_tag_name(std::string_view text);

}  // namespace gavel
