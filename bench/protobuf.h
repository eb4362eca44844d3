#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// This is the part of the Protocol Buffers wire format that etcd's messages need.
namespace gavel::bench {

class ProtoWriter {
public:
    ProtoWriter& number(std::uint32_t field, std::uint64_t value);
    // This also writes strings and nested messages.
    ProtoWriter& bytes(std::uint32_t field, std::string_view value);

    const std::string& message() const { return message_; }

private:
    void append_varint(std::uint64_t value);

    std::string message_;
};

struct ProtoField {
    std::uint32_t number{};
    std::uint64_t value{};     // This is set for a varint.
    std::string_view bytes{};  // This is set for any other field.
};

// Removes the first field from a message. Returns nothing at its end or at malformed input.
std::optional<ProtoField> take_field(std::string_view& message);

// Returns the first field with that number. A missing one reads as 0 and as empty.
ProtoField find_field(std::string_view message, std::uint32_t number);

}  // namespace gavel::bench
