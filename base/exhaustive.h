#pragma once

#include <concepts>
#include <cstddef>
#include <string_view>

// Lets the compiler find the places that a new field, enumerator or alternative has yet to reach.
namespace gavel {

namespace complete_detail {

struct AnyField {
    template <class T>
    operator T() const {
        __builtin_unreachable();
    }  // Only its type is ever asked for.
};

template <class Struct, class... Fields>
concept TakesFields = requires {
    Struct{Fields{}...};
};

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

}  // namespace complete_detail

// How many fields a plain struct has. A function that hashes, encodes, decodes or shows a struct
// begins with `static_assert(fields_of<Holder> == 7)`. When that fails, handle the new field in the
// function, then raise the number.
template <class Struct>
inline constexpr std::size_t fields_of = complete_detail::count_fields<Struct>();

// Whether no enumerator follows this one.
template <auto value>
inline constexpr bool is_last_enumerator =
    !complete_detail::is_enumerator<static_cast<decltype(value)>(static_cast<int>(value) + 1)>();

// A visitor lists the alternatives that it treats alike. A catch-all would take a new one unseen.
template <class T, class... Alternatives>
concept OneOf = (std::same_as<T, Alternatives> || ...);

}  // namespace gavel
