#pragma once

#include <array>
#include <boost/mp11/algorithm.hpp>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <protozero/types.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/exhaustive.h"
#include "proto/wire_format.h"
#include "statemachine/levels.h"

// Each struct that is stored or sent has one table, which drives its encoder and its decoder:
//
//     template <>
//     inline constexpr auto fields<Guard> = Fields{
//         field<1, &Guard::lock, LockName>,
//         field<2, &Guard::token>,
//         field<3, &Guard::session>,
//         field<4, &Guard::locks_held, Number, one_holder_level>,
//     };
//
// A row has the field's number, which is never reused, the member, its encoding with its limit
// (proto/encodings.h), and the format level that introduced it if that is above
// `oldest_served_level`. An entry needs the highest level of the fields that it contains. A table
// must precede the tables that use it.
//
// The bytes are those of Protocol Buffers 3. The decoder accepts fields in any order. It rejects
// unknown fields, which would be lost silently, and also a field that occurs twice, a padded number
// and a default value that is written out.
namespace gavel::proto::wire {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

// ---- Members ------------------------------------------------------------------------------------

template <class Struct, class Type>
Struct owner_of(Type Struct::*);

template <auto member>
struct NamedMember {
    using Owner = decltype(owner_of(member));
};

// Leads from a struct to a member, or to a member of a member.
template <auto... members>
struct Path {
    using Members = boost::mp11::mp_list<NamedMember<members>...>;

    // clang-format off
    static auto& in(auto& message) { return (message .* ... .* members); }
    // clang-format on
};

template <class Struct>
inline constexpr std::size_t member_count = fields_of<Struct>;
template <class First, class Second>
inline constexpr std::size_t member_count<std::pair<First, Second>> = 2;
template <class... Types>
inline constexpr std::size_t member_count<std::variant<Types...>> = 0;

template <class Struct, class... Named>
constexpr bool names_all_members_of() {
    constexpr auto named =
        (std::size_t{0} + ... + std::size_t{std::is_same_v<Struct, typename Named::Owner>});
    static_assert(named == member_count<Struct>, "a field table must name every member");
    return true;
}

// A table that reaches into a member must name all members of that one, too.
template <class Struct, class... Named>
constexpr bool names_all_members(boost::mp11::mp_list<Named...> /*named*/) {
    return (names_all_members_of<Struct, Named...>() && ... &&
            names_all_members_of<typename Named::Owner, Named...>());
}

// Zero stands for a row without a number.
constexpr bool are_ascending(std::initializer_list<std::uint32_t> numbers) {
    std::uint32_t last = 0;
    for (const std::uint32_t number : numbers) {
        if (number == 0) continue;
        if (number <= last) return false;
        last = number;
    }
    return true;
}

// ---- Tables -------------------------------------------------------------------------------------

// Each kind of row replaces some of these defaults.
struct TableRow {
    using Members = boost::mp11::mp_list<>;
    static constexpr std::uint32_t field_number = 0;

    static void write(auto& /*sink*/, const auto& /*message*/) {}

    static bool owns(std::uint64_t /*tag*/) { return false; }
    static void read(Reader& /*reader*/, std::uint64_t /*tag*/, auto& /*message*/,
                     bool /*was_seen*/) {}
    // This is called after the last field of the message.
    static void validate(const auto& /*message*/, bool /*was_seen*/) {}
};

template <class... Rows>
struct Fields {
    static_assert(are_ascending({Rows::field_number...}), "fields are written in ascending order");

    using Members = boost::mp11::mp_unique<
        boost::mp11::mp_append<boost::mp11::mp_list<>, typename Rows::Members...>>;

    constexpr explicit Fields(Rows... /*rows*/) {}

    static void write([[maybe_unused]] auto& sink, [[maybe_unused]] const auto& message) {
        (Rows::write(sink, message), ...);
    }

    static void read(std::string_view bytes, auto& message) {
        read_rows(Reader(bytes), message, std::index_sequence_for<Rows...>());
    }

private:
    template <class Message, std::size_t... row>
    static void read_rows(Reader reader, [[maybe_unused]] Message& message,
                          std::index_sequence<row...> /*rows*/) {
        [[maybe_unused]] std::array<bool, sizeof...(Rows)> seen{};
        while (!reader.is_at_end()) {
            [[maybe_unused]] const std::uint64_t tag = reader.varint();
            const bool is_known =
                ((Rows::owns(tag) &&
                  (Rows::read(reader, tag, message, std::exchange(seen[row], true)), true)) ||
                 ...);
            require(is_known);
        }
        (Rows::validate(message, seen[row]), ...);
    }
};

// Only a struct without members can use this default.
template <class Struct>
inline constexpr auto fields = Fields<>();

template <class Struct>
struct TableOf : std::remove_const_t<decltype(fields<Struct>)> {
    static_assert(names_all_members<Struct>(typename decltype(fields<Struct>)::Members()));
};

template <class Struct>
std::string encoded(const Struct& message) {
    return written([&message](auto& sink) { TableOf<Struct>::write(sink, message); });
}

// `message` must be newly constructed. If the bytes are invalid, its content is unspecified.
template <class Struct>
bool decode_into(std::string_view bytes, Struct& message) {
    try {
        TableOf<Struct>::read(bytes, message);
        return true;
    } catch (const protozero::exception&) {
        return false;
    }
}

// ---- Rows ---------------------------------------------------------------------------------------

// A tag includes the wire type, so a field of another type is an unknown one.
template <std::uint32_t number, class Encoding>
struct Tagged {
    static constexpr std::uint32_t tag = protozero::tag_and_type(number, Encoding::wire_type);

    static void write(auto& sink, const auto& value) {
        sink.varint(tag);
        Encoding::write(sink, value);
    }
};

template <std::uint32_t number, class Place, class Encoding, FormatLevel level>
struct Field : TableRow {
    using Members = Place::Members;
    static constexpr std::uint32_t field_number = number;

    static void write(auto& sink, const auto& message) {
        const auto& value = Place::in(message);
        if (Encoding::is_omitted(value)) return;
        sink.needs(level);
        if constexpr (Encoding::is_repeated) {
            for (const auto& element : value) Tagged<number, Encoding>::write(sink, element);
        } else {
            Tagged<number, Encoding>::write(sink, value);
        }
    }

    static bool owns(std::uint64_t tag) { return tag == Tagged<number, Encoding>::tag; }

    static void read(Reader& reader, std::uint64_t /*tag*/, auto& message, bool was_seen) {
        require(Encoding::is_repeated || !was_seen);
        auto& value = Place::in(message);
        Encoding::read(reader, value);
        require(Encoding::accepts_default || !Encoding::is_omitted(value));
    }

    static void validate(const auto& /*message*/, bool was_seen) {
        require(was_seen || !Encoding::is_required);
    }
};

template <class Place>
struct Derived : TableRow {
    using Members = Place::Members;
};

template <auto is_valid>
struct Check : TableRow {
    static void validate(const auto& message, bool /*was_seen*/) { require(is_valid(message)); }
};

template <auto level_for>
struct LevelRule : TableRow {
    static void write(auto& sink, const auto& message) { sink.needs(level_for(message)); }
};

// ---- Variants -----------------------------------------------------------------------------------

// An alternative is written even if it is empty.
template <std::uint32_t number, class Held, class Encoding, FormatLevel level>
struct Alternative {
    using Type = Held;
    static constexpr std::uint32_t field_number = number;

    static void write(auto& sink, const Type& value) {
        sink.needs(level);
        Tagged<number, Encoding>::write(sink, value);
    }

    static bool owns(std::uint64_t tag) { return tag == Tagged<number, Encoding>::tag; }

    static void read(Reader& reader, std::uint64_t /*tag*/, auto& variant) {
        Encoding::read(reader, variant.template emplace<Type>());
    }
};

template <class... Rows>
struct Alternatives {
    static_assert(are_ascending({Rows::field_number...}), "each alternative has its own number");

    constexpr explicit Alternatives(Rows... /*rows*/) {}

    template <class Sink, class... Types>
    static void write(Sink& sink, const std::variant<Types...>& variant) {
        using Listed = boost::mp11::mp_list<typename Rows::Type...>;
        static_assert((boost::mp11::mp_contains<Listed, Types>::value && ...),
                      "a table of alternatives must list every alternative");
        static_cast<void>((write_if_held<Rows>(sink, variant) || ...));
    }

    static bool owns([[maybe_unused]] std::uint64_t tag) { return (Rows::owns(tag) || ...); }

    static void read(Reader& reader, std::uint64_t tag, auto& variant) {
        require(((Rows::owns(tag) && (Rows::read(reader, tag, variant), true)) || ...));
    }

private:
    template <class Row, class Sink, class Variant>
    static bool write_if_held(Sink& sink, const Variant& variant) {
        const auto* held = std::get_if<typename Row::Type>(&variant);
        if (held != nullptr) Row::write(sink, *held);
        return held != nullptr;
    }
};

// Each variant needs its own table.
template <class Variant>
inline constexpr auto alternatives = Alternatives<>();

// The message has exactly one of the fields in the table of the variant.
template <class Variant, class Place>
struct Choice : TableRow {
    using Members = Place::Members;

    static void write(auto& sink, const auto& message) {
        alternatives<Variant>.write(sink, Place::in(message));
    }

    static bool owns(std::uint64_t tag) { return alternatives<Variant>.owns(tag); }

    static void read(Reader& reader, std::uint64_t tag, auto& message, bool was_seen) {
        require(!was_seen);
        alternatives<Variant>.read(reader, tag, Place::in(message));
    }

    static void validate(const auto& /*message*/, bool was_seen) { require(was_seen); }
};

// A variant can be a message by itself.
template <class... Types>
inline constexpr auto fields<std::variant<Types...>> =
    Fields{Choice<std::variant<Types...>, Path<>>()};

// ---- The words of a table -----------------------------------------------------------------------

struct Number;
struct Nested;

template <std::uint32_t number, auto member, class Encoding = Number,
          FormatLevel level = first_level>
inline constexpr Field<number, Path<member>, Encoding, level> field{};

// A member of a member, as a field of the outer message.
template <std::uint32_t number, auto outer, auto member, class Encoding = Number,
          FormatLevel level = first_level>
inline constexpr Field<number, Path<outer, member>, Encoding, level> inner_field{};

// A member that is a variant.
template <class Variant, auto member>
inline constexpr Choice<Variant, Path<member>> choice{};

// A member that has no field, because it follows from others.
template <auto... members>
inline constexpr Derived<Path<members...>> derived{};

// A condition on several members, which the decoder enforces.
template <auto is_valid>
inline constexpr Check<is_valid> check{};

// A level that depends on more than the presence of a field.
template <auto level_for>
inline constexpr LevelRule<level_for> level_rule{};

template <std::uint32_t number, class Type, class Encoding = Nested,
          FormatLevel level = first_level>
inline constexpr Alternative<number, Type, Encoding, level> alternative{};

}  // namespace gavel::proto::wire
