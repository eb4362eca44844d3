#include "statemachine/digest.h"

namespace gavel::statemachine {

namespace {
constexpr std::size_t short_text_bytes_max = 32;
}

Digest& Digest::text(std::string_view text) {
    number(text.size());
    if (text.size() > short_text_bytes_max) return number(hash64(text));
    if (!text.empty()) std::memcpy(room_for(text.size()), text.data(), text.size());
    return *this;
}

void Digest::fold() {
    folded_ = value();
    used_ = 0;
}

}  // namespace gavel::statemachine
