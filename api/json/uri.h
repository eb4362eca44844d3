#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gavel::api {

// The components of a URI reference (RFC 3986). They point into the text that was split.
//
// Boost.URL is a compiled C++ library, which the programs cannot load (CONTRIBUTING.md), and it
// does not resolve the identifiers with blanks or non-ASCII letters that schemas contain.
struct Uri {
    std::optional<std::string_view> scheme{};
    std::optional<std::string_view> authority{};
    std::string_view path{};
    std::optional<std::string_view> query{};
    std::optional<std::string_view> fragment{};

    // Splits any text, as appendix B does.
    static Uri split(std::string_view text);

    // Returns whether each component has the syntax of section 3.
    bool is_valid() const;

    // Returns the target of a reference with this base (section 5.2), without the fragment. The
    // base must have no dot segments.
    std::string resolve(const Uri& reference) const;
};

}  // namespace gavel::api
