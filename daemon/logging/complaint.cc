#include "daemon/logging/complaint.h"

#include <algorithm>
#include <cstdio>

#include "base/hex.h"
#include "base/utf8.h"
#include "daemon/logging/log.h"
#include "tls/token.h"

namespace gavel::daemon {

std::string one_line(std::string_view text) {
    std::string line;
    while (!text.empty()) {
        const auto character = text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
        if (character == "\n") {
            line += "\\n";
        } else if (begins_with_control(character)) {
            for (const char byte : character)
                line += "\\x" + hex(static_cast<unsigned char>(byte), 2);
        } else {
            line += character;
        }
        text.remove_prefix(character.size());
    }
    return line;
}

void complain(std::string_view what) {
    std::fprintf(stderr, "gaveld: %s\n", one_line(tls::redact_secrets(std::string(what))).c_str());
}

void remark(std::string_view what) {
    if (log::format() == log::Format::text) return complain(what);
    log::write(log::startup_notice, {{"detail", what}});
}

}  // namespace gavel::daemon
