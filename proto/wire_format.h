#pragma once

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <protozero/exception.hpp>
#include <protozero/varint.hpp>
#include <string>
#include <string_view>

#include "statemachine/levels.h"

// Reads and writes the values of the Protocol Buffers wire format. The namespace `wire` is private
// to proto/.
//
// protozero's own reader and writer do not fit. Its reader accepts padded numbers. Its writer drops
// an empty nested message, which has a meaning here.
namespace gavel::proto::wire {

using statemachine::FormatLevel;

// Rejects the input that is being decoded. The exception never leaves proto/.
inline void require(bool holds) {
    if (!holds) [[unlikely]] {
        throw protozero::exception();
    }
}

class Reader {
public:
    explicit Reader(std::string_view bytes)
        : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

    bool is_at_end() const { return at_ == end_; }

    std::uint64_t varint() {
        const char* const first = at_;
        const std::uint64_t number = protozero::decode_varint(&at_, end_);
        // A number is padded if its last byte adds nothing.
        const auto earlier_bytes = at_ - first - 1;
        require(earlier_bytes == 0 || number >> (7 * earlier_bytes) != 0);
        return number;
    }

    template <class Number>
    Number fixed() {
        Number number{};
        std::memcpy(&number, take(sizeof number).data(), sizeof number);
        return boost::endian::little_to_native(number);
    }

    // Reads a text or a nested message.
    std::string_view delimited() { return take(varint()); }

private:
    std::string_view take(std::uint64_t size) {
        require(size <= static_cast<std::uint64_t>(end_ - at_));
        const std::string_view taken(at_, size);
        at_ += size;
        return taken;
    }

    const char* at_;
    const char* end_;
};

// A message is written to two sinks. This one finds its size, and the format level that it needs.
class Measure {
public:
    void varint(std::uint64_t number) {
        size_ += static_cast<std::size_t>(protozero::length_of_varint(number));
    }

    void fixed(auto number) { size_ += sizeof number; }

    void text(std::string_view bytes) {
        varint(bytes.size());
        size_ += bytes.size();
    }

    // `write` passes the content to the sink that it is given.
    void delimited(const auto& write) {
        const std::size_t before = size_;
        write(*this);
        varint(size_ - before);
    }

    void needs(FormatLevel level) { level_ = std::max(level_, level); }

    std::size_t size() const { return size_; }
    FormatLevel level() const { return level_; }

private:
    std::size_t size_{};
    FormatLevel level_ = statemachine::first_level;
};

// The second sink fills a buffer of the measured size.
class Writer {
public:
    explicit Writer(char* buffer) : at_(buffer) {}

    void varint(std::uint64_t number) { at_ += protozero::add_varint_to_buffer(at_, number); }

    void fixed(auto number) {
        boost::endian::native_to_little_inplace(number);
        std::memcpy(at_, &number, sizeof number);
        at_ += sizeof number;
    }

    void text(std::string_view bytes) {
        varint(bytes.size());
        at_ += bytes.copy(at_, bytes.size());
    }

    void delimited(const auto& write) {
        Measure content;
        write(content);
        varint(content.size());
        write(*this);
    }

    void needs(FormatLevel /*level*/) {}

private:
    char* at_;
};

// Returns `prefix`, followed by what `write` passes to a sink, with one allocation.
std::string written(const auto& write, std::string_view prefix = {}) {
    Measure measure;
    write(measure);
    std::string bytes(prefix.size() + measure.size(), '\0');
    Writer writer(bytes.data() + prefix.copy(bytes.data(), prefix.size()));
    write(writer);
    return bytes;
}

}  // namespace gavel::proto::wire
