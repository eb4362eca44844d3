#pragma once

#include <concepts>
#include <cstddef>
#include <string_view>
#include <utility>

// These checks make the compiler point to the code that does not yet handle a new field, enumerator
// or alternative.
namespace gavel {

namespace exhaustive_detail {

struct AnyField {
    template <class T>
    operator T() const {
        std::unreachable();
    }  // The operator is never called; only its type is used.
};

template <class Struct, class... Fields>
concept TakesFields = requires { Struct{Fields{}...}; };

template <class Struct, class... Fields>
constexpr std::size_t count_fields() {
    if constexpr (TakesFields<Struct, Fields..., AnyField>) {
        return count_fields<Struct, Fields..., AnyField>();
    } else {
        return sizeof...(Fields);
    }
}

// g++ and clang print an enumerator by its name, and any other value as a cast or a number.
template <auto value>
constexpr bool is_enumerator() {
    const std::string_view signature = __PRETTY_FUNCTION__;
    const char first = signature[signature.find("= ") + 2];
    return first != '(' && (first < '0' || first > '9');
}

}  // namespace exhaustive_detail

// Counts the fields of a plain struct. A function that hashes, encodes, decodes or prints a struct
// begins with `static_assert(fields_of<Holder> == 7)`. When that fails, handle the new field in the
// function, then raise the number.
template <class Struct>
inline constexpr std::size_t fields_of = exhaustive_detail::count_fields<Struct>();

// Is true if no enumerator follows this one.
template <auto value>
inline constexpr bool is_last_enumerator =
    !exhaustive_detail::is_enumerator<static_cast<decltype(value)>(std::to_underlying(value) +
                                                                   1)>();

// Lets a visitor list the alternatives that it treats alike. A catch-all overload would silently
// accept a new one.
template <class T, class... Alternatives>
concept OneOf = (std::same_as<T, Alternatives> || ...);

}  // namespace gavel
