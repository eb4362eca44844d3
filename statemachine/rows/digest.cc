#include "statemachine/rows/digest.h"

namespace gavel::statemachine {

namespace {
constexpr std::size_t short_text_bytes_max = 32;
}

void Digest::add_content(std::string_view text) {
    text_bytes_ += text.size();
    if (text.size() > short_text_bytes_max) {
        number(hash64(text));
    } else {
        std::memcpy(room_for(text.size()), text.data(), text.size());
    }
}

void Digest::fold() {
    folded_ = value();
    used_ = 0;
}

}  // namespace gavel::statemachine
