#pragma once

#include <string>
#include <string_view>

#include "daemon/peers/frame.h"

namespace gavel::daemon {

inline std::string encode_frame(FrameKind kind, std::string_view payload) {
    const std::string piece(payload);
    return encode_frame_header(kind, {&piece, 1}) + piece;
}

}  // namespace gavel::daemon
