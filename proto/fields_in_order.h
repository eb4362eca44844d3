#pragma once

#include <google/protobuf/io/coded_stream.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

// Reads and writes fields in the form that protobuf writes: in ascending order, without default
// values and without padded numbers. This header is private to proto/.
namespace gavel::proto {

enum class WireType : std::uint8_t { varint = 0, fixed64 = 1, length = 2 };

constexpr std::uint32_t tag_of(int field, WireType type) {
    return static_cast<std::uint32_t>(field) * 8 + static_cast<std::uint32_t>(type);
}

// Reads such fields in place, and stops at any other form. Field numbers must be below 2048.
class FieldsInOrder {
public:
    explicit FieldsInOrder(std::string_view bytes) : rest_(bytes) {}

    [[gnu::always_inline]] std::uint64_t number(
        int field, std::uint64_t most = std::numeric_limits<std::uint64_t>::max()) {
        return enter(tag_of(field, WireType::varint)) ? varint(most) : 0;
    }

    // Returns an empty view if the field is absent.
    [[gnu::always_inline]] std::string_view text(
        int field, std::size_t bytes_max = std::numeric_limits<std::size_t>::max()) {
        return enter(tag_of(field, WireType::length)) ? take(varint(bytes_max))
                                                      : std::string_view();
    }

    [[gnu::always_inline]] std::optional<std::uint64_t> fixed(int field) {
        if (!enter(tag_of(field, WireType::fixed64))) return std::nullopt;
        std::uint64_t value = 0;
        const std::string_view bytes = take(sizeof value);
        if (bytes.empty()) return std::nullopt;
        google::protobuf::io::CodedInputStream::ReadLittleEndian64FromArray(
            reinterpret_cast<const std::uint8_t*>(bytes.data()), &value);  // NOLINT
        return value;
    }

    // Passes the fields of the nested message to `read`. Returns false if it is absent.
    template <class Read>
    [[gnu::always_inline]] bool message(int field, Read read) {
        FieldsInOrder inner(text(field));
        if (inner.rest_.empty()) return false;
        read(inner);
        demand(inner.has_read_all());
        return true;
    }

    void demand(bool holds) { is_valid_ = is_valid_ && holds; }
    bool has_read_all() const { return is_valid_ && rest_.empty(); }

private:
    std::uint32_t byte(std::size_t at) const { return static_cast<unsigned char>(rest_[at]); }

    [[gnu::always_inline]] bool enter(std::uint32_t tag) {
        const std::size_t size = tag < 0x80 ? 1 : 2;
        if (rest_.size() < size) return false;
        const bool is_there =
            size == 1 ? byte(0) == tag : byte(0) == (tag % 0x80 | 0x80U) && byte(1) == tag / 0x80;
        if (is_there) rest_.remove_prefix(size);
        return is_there;
    }

    [[gnu::always_inline]] std::string_view take(std::uint64_t size) {
        demand(size <= rest_.size());
        if (!is_valid_) return {};
        const std::string_view taken = rest_.substr(0, size);
        rest_.remove_prefix(size);
        return taken;
    }

    [[gnu::always_inline]] std::uint64_t varint(std::uint64_t most) {
        const bool is_short = !rest_.empty() && byte(0) < 0x80;
        const Varint read = is_short ? Varint{byte(0), 1} : long_varint(rest_);
        if (read.value == 0 || read.value > most) {
            is_valid_ = false;
            return 0;
        }
        rest_.remove_prefix(read.bytes);
        return read.value;
    }

    struct Varint {
        std::uint64_t value{};  // This is 0 if the bytes hold no such number.
        std::size_t bytes{};
    };

    // Revisions and times take six bytes or more. The loop is unrolled so that each shift is
    // constant.
    [[gnu::noinline]] static Varint long_varint(std::string_view bytes) {
        std::uint64_t value = 0;
#pragma GCC unroll 10
        for (std::size_t at = 0; at < 10; ++at) {
            if (at == bytes.size()) break;
            const std::uint64_t part = static_cast<unsigned char>(bytes[at]);
            value |= (part & 0x7FU) << (7 * at);
            if (part >= 0x80) continue;
            if (part == 0 || (at == 9 && part != 1)) break;
            return {value, at + 1};
        }
        return {};
    }

    std::string_view rest_;
    bool is_valid_ = true;
};

// Writes fields in the order of the calls. If `writes` is false, it only counts their bytes.
template <bool writes>
class FieldWriter {
public:
    // `buffer` must have as many bytes as were counted.
    explicit FieldWriter(char* buffer = nullptr)
        : at_(reinterpret_cast<std::uint8_t*>(buffer)) {}  // NOLINT

    [[gnu::always_inline]] void number(int field, std::uint64_t value) {
        if (value != 0) optional_number(field, value);
    }
    [[gnu::always_inline]] void optional_number(int field, std::optional<std::uint64_t> value) {
        if (!value) return;
        varint(tag_of(field, WireType::varint));
        varint(*value);
    }
    [[gnu::always_inline]] void text(int field, std::string_view text) {
        if (text.empty()) return;
        varint(tag_of(field, WireType::length));
        varint(text.size());
        if constexpr (writes)
            at_ += text.copy(reinterpret_cast<char*>(at_), text.size());  // NOLINT
        size_ += text.size();
    }
    // Writes the field even if it is zero.
    [[gnu::always_inline]] void fixed(int field, std::uint64_t value) {
        varint(tag_of(field, WireType::fixed64));
        if constexpr (writes) at_ = Coded::WriteLittleEndian64ToArray(value, at_);
        size_ += sizeof value;
    }
    // `put` passes the fields of the nested message to a FieldWriter.
    template <class Put>
    void message(int field, Put put) {
        FieldWriter<false> counted;
        put(counted);
        varint(tag_of(field, WireType::length));
        varint(counted.size());
        if constexpr (writes) put(*this);
        size_ += counted.size();
    }

    std::size_t size() const requires(!writes) { return size_; }

private:
    using Coded = google::protobuf::io::CodedOutputStream;

    [[gnu::always_inline]] void varint(std::uint64_t value) {
        if constexpr (writes) {
            at_ = Coded::WriteVarint64ToArray(value, at_);
        } else {
            size_ += Coded::VarintSize64(value);
        }
    }

    std::uint8_t* at_{};
    std::size_t size_{};
};

// `put` passes the fields of a message to a FieldWriter. It is called twice.
template <class Put>
void append_fields(std::string& onto, Put put) {
    FieldWriter<false> counted;
    put(counted);
    const std::size_t at = onto.size();
    onto.resize(at + counted.size());
    FieldWriter<true> writer(onto.data() + at);
    put(writer);
}

template <class Put>
std::string written(Put put) {
    std::string bytes;
    append_fields(bytes, put);
    return bytes;
}

}  // namespace gavel::proto
