#pragma once

#include <array>
#include <boost/endian/conversion.hpp>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "base/hash.h"

namespace gavel::statemachine {

// Hashes a value field by field: the same on every machine, and two sequences of fields that
// differ anywhere are told apart. Text that is not short enters by its own hash, so that a large
// value is never copied.
class Digest {
public:
    [[gnu::always_inline]] Digest& number(std::uint64_t value) {
        boost::endian::native_to_little_inplace(value);
        std::memcpy(room_for(sizeof value), &value, sizeof value);
        return *this;
    }
    [[gnu::always_inline]] Digest& text(std::string_view text) {
        number(text.size());
        if (!text.empty()) add_content(text);
        return *this;
    }

    std::uint64_t value() const { return hash64({buffer_.data(), used_}, folded_); }
    std::uint64_t text_bytes() const { return text_bytes_; }

private:
    [[gnu::always_inline]] char* room_for(std::size_t bytes) {
        if (used_ + bytes > buffer_.size()) fold();
        used_ += bytes;
        return buffer_.data() + used_ - bytes;
    }
    void add_content(std::string_view text);
    void fold();

    std::array<char, 256> buffer_;  // Only what is used is ever read.
    std::size_t used_{};
    std::uint64_t text_bytes_{};
    std::uint64_t folded_{};  // Of the buffers filled before this one.
};

}  // namespace gavel::statemachine
