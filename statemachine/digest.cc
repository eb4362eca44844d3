#include "statemachine/digest.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstring>
#include <utility>

#include "base/hash.h"

namespace gavel::statemachine {

namespace {
constexpr std::size_t short_text_bytes_max = 32;
}

Digest& Digest::number(std::uint64_t value) {
    boost::endian::native_to_little_inplace(value);
    std::memcpy(room_for(sizeof value), &value, sizeof value);
    return *this;
}

Digest& Digest::text(std::string_view text) {
    number(text.size());
    if (text.size() > short_text_bytes_max) return number(hash64(text));
    std::ranges::copy(text, room_for(text.size()));
    return *this;
}

std::uint64_t Digest::value() const { return hash64({buffer_.data(), used_}, folded_); }

char* Digest::room_for(std::size_t bytes) {
    if (used_ + bytes > buffer_.size()) {
        folded_ = value();
        used_ = 0;
    }
    return buffer_.data() + std::exchange(used_, used_ + bytes);
}

}  // namespace gavel::statemachine
