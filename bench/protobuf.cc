#include "bench/protobuf.h"

namespace gavel::bench {

namespace {

enum WireType : std::uint8_t {
    wire_varint = 0,
    wire_fixed64 = 1,
    wire_bytes = 2,
    wire_fixed32 = 5
};

std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
        const auto byte = static_cast<unsigned char>(bytes.front());
        bytes.remove_prefix(1);
        value |= std::uint64_t{byte & 0x7FU} << shift;
        if (byte < 0x80) return value;
    }
    return std::nullopt;
}

std::optional<std::uint64_t> take_size(std::uint64_t wire_type, std::string_view& bytes) {
    if (wire_type == wire_bytes) return take_varint(bytes);
    if (wire_type == wire_fixed64) return 8;
    if (wire_type == wire_fixed32) return 4;
    return std::nullopt;
}

}  // namespace

ProtoWriter& ProtoWriter::number(std::uint32_t field, std::uint64_t value) {
    append_varint(field << 3U | wire_varint);
    append_varint(value);
    return *this;
}

ProtoWriter& ProtoWriter::bytes(std::uint32_t field, std::string_view value) {
    append_varint(field << 3U | wire_bytes);
    append_varint(value.size());
    message_.append(value);
    return *this;
}

void ProtoWriter::append_varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7U) message_ += static_cast<char>(value | 0x80U);
    message_ += static_cast<char>(value);
}

std::optional<ProtoField> take_field(std::string_view& message) {
    const auto tag = take_varint(message);
    if (!tag) return std::nullopt;
    const auto number = static_cast<std::uint32_t>(*tag >> 3U);
    if ((*tag & 7U) == wire_varint) {
        const auto value = take_varint(message);
        if (!value) return std::nullopt;
        return ProtoField{.number = number, .value = *value};
    }
    const auto size = take_size(*tag & 7U, message);
    if (!size || *size > message.size()) return std::nullopt;
    const ProtoField field{.number = number, .bytes = message.substr(0, *size)};
    message.remove_prefix(*size);
    return field;
}

ProtoField find_field(std::string_view message, std::uint32_t number) {
    while (const auto field = take_field(message)) {
        if (field->number == number) return *field;
    }
    return {};
}

}  // namespace gavel::bench
