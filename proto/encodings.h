#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <protozero/types.hpp>
#include <protozero/varint.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/bytes.h"
#include "base/exhaustive.h"
#include "base/invariant.h"
#include "proto/field_table.h"
#include "proto/wire_format.h"
#include "statemachine/limits.h"
#include "statemachine/types.h"

// An encoding says how a field's value is written, when it is omitted, and which values the decoder
// accepts. The encoder checks no limits.
namespace gavel::proto::wire {

using WireType = protozero::pbf_wire_type;

inline constexpr std::uint64_t unlimited = std::numeric_limits<std::uint64_t>::max();

inline void require_within(std::uint64_t number, std::uint64_t least, std::uint64_t most) {
    require(least <= number && number <= most);
}

template <WireType type, bool required = false>
struct EncodingDefaults {
    static constexpr WireType wire_type = type;
    static constexpr bool is_required = required;
    static constexpr bool is_repeated = false;
    // Whether the decoder accepts a value that the encoder would have omitted.
    static constexpr bool accepts_default = false;

    template <class T>
    static bool is_omitted(const T& value) {
        return value == T{};
    }
};

// ---- Numbers ------------------------------------------------------------------------------------

// A negative number counts as a large one. The number must also fit the type of its member.
template <std::uint64_t most, std::uint64_t least = 0>
struct UpTo : EncodingDefaults<WireType::varint, (least > 0)> {
    static void write(auto& sink, auto value) { sink.varint(static_cast<std::uint64_t>(value)); }

    template <class T>
    static void read(Reader& reader, T& value) {
        static_assert(!std::is_enum_v<T> || most != unlimited, "an enumeration needs Enum");
        const std::uint64_t number = reader.varint();
        require_within(number, least, most);
        value = static_cast<T>(number);
        // Any byte but zero has always been read as true.
        require(std::is_same_v<T, bool> ? number < 0x80
                                        : number == static_cast<std::uint64_t>(value));
    }
};

struct Number : UpTo<unlimited> {};

using Duration = UpTo<std::numeric_limits<DurationMs>::max()>;
// Sums and differences of such times fit their type.
using Time = UpTo<(std::uint64_t{1} << 60) - 1>;

template <auto last>
struct Enum : UpTo<static_cast<std::uint64_t>(last)> {
    static_assert(is_last_enumerator<last>, "a new enumerator could not be decoded");
};

struct ZigZag : EncodingDefaults<WireType::varint> {
    static void write(auto& sink, std::int64_t value) {
        sink.varint(protozero::encode_zigzag64(value));
    }
    static void read(Reader& reader, std::int64_t& value) {
        value = protozero::decode_zigzag64(reader.varint());
    }
};

template <class T>
struct Fixed : EncodingDefaults<sizeof(T) == 8 ? WireType::fixed64 : WireType::fixed32> {
    static void write(auto& sink, T value) { sink.fixed(value); }
    static void read(Reader& reader, T& value) { value = reader.fixed<T>(); }
};

using Fixed64 = Fixed<std::uint64_t>;

// ---- Texts --------------------------------------------------------------------------------------

// Any bytes are accepted, because text is validated where it enters the program.
template <std::uint64_t bytes_max, std::uint64_t bytes_min = 0>
struct Text : EncodingDefaults<WireType::length_delimited, (bytes_min > 0)> {
    static bool is_omitted(std::string_view text) { return text.empty(); }

    static void write(auto& sink, std::string_view text) { sink.text(text); }

    static void read(Reader& reader, std::string_view& text) {
        text = reader.delimited();
        require_within(text.size(), bytes_min, bytes_max);
    }
    static void read(Reader& reader, std::string& text) { text.assign(view(reader)); }
    static void read(Reader& reader, Bytes& text) { text = Bytes(view(reader)); }

protected:
    static std::string_view view(Reader& reader) {
        std::string_view text;
        read(reader, text);
        return text;
    }
};

// A short text that many rows have in common, so that they share its memory.
template <std::uint64_t bytes_max>
struct CommonText : Text<bytes_max> {
    static void read(Reader& reader, std::string_view& text) { text = CommonText::view(reader); }
    static void read(Reader& reader, Bytes& text) {
        text = Bytes::common(CommonText::view(reader));
    }
};

using KeyName = Text<key_name_bytes_max>;
using KeyContent = Text<value_bytes_max>;
using LockName = Text<name_bytes_max>;
using Label = Text<label_bytes_max>;
using Metadata = Text<metadata_bytes_max>;
using Address = Text<address_bytes_max>;

// ---- Messages -----------------------------------------------------------------------------------

// A struct or a variant with its own table. It is written even if it is empty.
struct Nested : EncodingDefaults<WireType::length_delimited, true> {
    static bool is_omitted(const auto& /*message*/) { return false; }

    template <class Sink, class Struct>
    static void write(Sink& sink, const Struct& message) {
        sink.delimited([&message](auto& content) { TableOf<Struct>::write(content, message); });
    }

    template <class Struct>
    static void read(Reader& reader, Struct& message) {
        TableOf<Struct>::read(reader.delimited(), message);
    }
};

struct NestedIfSet : Nested {
    static constexpr bool is_required = false;

    template <class Struct>
    static bool is_omitted(const Struct& message) {
        return message == Struct{};
    }
};

// A message behind a Ptr.
struct Shared : NestedIfSet {
    template <class Sink, class Struct>
    static void write(Sink& sink, const Ptr<Struct>& message) {
        invariant(message != nullptr, "an alternative points to its message");
        Nested::write(sink, *message);
    }

    template <class Struct>
    static void read(Reader& reader, Ptr<Struct>& message) {
        auto made = std::make_shared<Struct>();
        Nested::read(reader, *made);
        message = std::move(made);
    }
};

// ---- Encodings that build on another one --------------------------------------------------------

template <class Encoding>
struct Optional : EncodingDefaults<Encoding::wire_type> {
    static bool is_omitted(const auto& value) { return !value.has_value(); }

    static void write(auto& sink, const auto& value) {
        if (value) Encoding::write(sink, *value);
    }
    static void read(Reader& reader, auto& value) { Encoding::read(reader, value.emplace()); }
};

// A struct with one member is written as that member.
template <auto member, class Encoding>
struct Unwrapped : Encoding {
    using Wrapper = NamedMember<member>::Owner;
    static_assert(fields_of<Wrapper> == 1, "a field table must name every member");

    static bool is_omitted(const Wrapper& value) { return Encoding::is_omitted(value.*member); }

    static void write(auto& sink, const Wrapper& value) { Encoding::write(sink, value.*member); }
    static void read(Reader& reader, Wrapper& value) { Encoding::read(reader, value.*member); }
};

// A vector of messages or texts has one field for each element.
template <std::uint64_t size_max, class Element = Nested>
struct List : EncodingDefaults<WireType::length_delimited> {
    static constexpr bool is_repeated = true;

    static bool is_omitted(const auto& list) { return list.empty(); }

    static void write(auto& sink, const auto& element) { Element::write(sink, element); }

    static void read(Reader& reader, auto& list) {
        require(list.size() < size_max);
        Element::read(reader, list.emplace_back());
    }
};

// A vector of numbers is one field.
template <std::uint64_t size_max, class Element = Number>
struct Packed : EncodingDefaults<WireType::length_delimited> {
    static bool is_omitted(const auto& list) { return list.empty(); }

    static void write(auto& sink, const auto& list) {
        sink.delimited([&list](auto& content) {
            for (const auto element : list) Element::write(content, element);
        });
    }

    static void read(Reader& reader, auto& list) {
        Reader content(reader.delimited());
        while (!content.is_at_end()) List<size_max, Element>::read(content, list);
    }
};

}  // namespace gavel::proto::wire
