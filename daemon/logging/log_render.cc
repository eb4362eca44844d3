#include <absl/strings/ascii.h>

#include <chrono>

#include "api/durations.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "daemon/logging/log.h"

namespace gavel::daemon::log {
namespace {

constexpr std::size_t value_bytes_max = 1'024;  // A field that is longer is cut, and shows it.

std::string timestamp(std::chrono::system_clock::time_point time) {
    using std::chrono::milliseconds;
    return api::format_time(
        std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count());
}

// `json`: the escapes of RFC 8259; otherwise \xNN, so that every byte can still be told.
std::string escaped(std::string_view text, bool json) {
    std::string out;
    out.reserve(text.size());
    const bool cut = text.size() > value_bytes_max;
    if (cut) text = text.substr(0, value_bytes_max);
    while (!text.empty()) {
        const std::size_t length = utf8_length(text);
        const std::string_view character = text.substr(0, length == 0 ? 1 : length);
        // The code point of a control character is its last byte.
        const auto last = static_cast<unsigned char>(character.back());
        text.remove_prefix(character.size());
        if (length == 0) {
            out += json ? "\\ufffd" : "\\x" + hex(last, 2);
        } else if (character == "\n") {
            out += "\\n";
        } else if (character == "\"" || character == "\\") {
            (out += '\\') += character;
        } else if (begins_with_control(character)) {
            out += json ? "\\u" + hex(last, 4) : "\\x" + hex(last, 2);
        } else {
            out += character;
        }
    }
    if (cut) out += "…";
    return out;
}

std::string text_value(const Field& field) {
    std::string value = escaped(field.value, false);
    const bool plain = !value.empty() && value.find_first_of(" \"=\\") == std::string::npos;
    return plain ? value : '"' + value + '"';
}

// What a person reads, without time and level.
std::string message_and_fields(const Line& line) {
    std::string text = escaped(line.message, false);
    for (const auto& field : line.fields) {
        ((text += ' ') += field.name) += '=';
        text += text_value(field);
    }
    return text;
}

int priority(Level level) {  // syslog's numbers, which the journal keeps.
    switch (level) {
        case Level::debug:
            return 7;
        case Level::info:
            return 6;
        case Level::warning:
            return 4;
        case Level::error:
            return 3;
    }
    return 6;
}

}  // namespace

std::string render_text(const Line& line) {
    std::string level(to_string(line.level));
    level.resize(7, ' ');
    return timestamp(line.time) + ' ' + level + ' ' + message_and_fields(line);
}

std::string render_json(const Line& line) {
    std::string json = R"({"time":")" + timestamp(line.time) + R"(","level":")";
    json += to_string(line.level);
    json += R"(","message":")" + escaped(line.message, true) + '"';
    for (const auto& field : line.fields) {
        ((json += ",\"") += field.name) += "\":";
        json += field.quoted ? '"' + escaped(field.value, true) + '"' : field.value;
    }
    return json + '}';
}

std::vector<std::string> render_journal(const Line& line) {
    std::vector<std::string> entries{"MESSAGE=" + message_and_fields(line),
                                     "PRIORITY=" + std::to_string(priority(line.level)),
                                     "SYSLOG_IDENTIFIER=gaveld"};
    for (const auto& field : line.fields) {
        const std::string name = "GAVEL_" + absl::AsciiStrToUpper(std::string(field.name));
        entries.push_back(name + '=' + escaped(field.value, false));
    }
    return entries;
}

}  // namespace gavel::daemon::log
