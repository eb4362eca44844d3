#include "tls/pem.h"

#include <openssl/evp.h>

#include <algorithm>
#include <optional>
#include <utility>
#include "tls/text_encoding.h"

namespace gavel::tls {
namespace {

constexpr std::string_view dashes = "-----";
constexpr std::string_view begin_mark = "-----BEGIN ";
constexpr std::string_view end_mark = "-----END ";
constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";
constexpr std::size_t not_found = std::string_view::npos;

// A line ends with LF, CR LF or CR.
std::size_t count_line_ends(std::string_view text) {
    std::size_t count = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '\n' || (text[at] == '\r' && text.substr(at + 1, 1) != "\n")) ++count;
    }
    return count;
}

std::string without_blanks(std::string_view text) {
    std::string rest(text);
    std::erase_if(rest, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
    return rest;
}

// An operator who puts '#' before a BEGIN line may believe that this CA is no longer trusted.
bool last_line_is_blank(std::string_view text) {
    const std::string line = without_blanks(text.substr(text.find_last_of("\r\n") + 1));
    return line.empty() || line == utf8_mark;
}

// Finds the first Base64 line of a block. In every certificate, that line begins with "MI".
std::size_t find_body(std::string_view text) {
    constexpr std::string_view digits =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    constexpr std::size_t line_size = 64;
    for (std::size_t at = text.find("MI"); at != not_found; at = text.find("MI", at + 1)) {
        const std::string_view line = text.substr(at, line_size);
        if (line.size() == line_size && line.find_first_not_of(digits) == not_found) return at;
    }
    return not_found;
}

std::optional<std::string> from_base64(std::string_view written) {
    const std::string text = without_blanks(written);
    const std::size_t padding = text.size() - std::min(text.find('='), text.size());
    if (text.empty() || text.size() % 4 != 0 || padding > 2) return std::nullopt;
    if (padding == 2 && text.back() != '=') return std::nullopt;
    std::string bytes(text.size() / 4 * 3, '\0');
    const int count = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                      reinterpret_cast<const unsigned char*>(text.data()),
                                      static_cast<int>(text.size()));
    if (std::cmp_not_equal(count, bytes.size())) return std::nullopt;
    bytes.resize(bytes.size() - padding);
    return bytes;
}

// `text` must begin with the block's BEGIN line, and is advanced past its END line.
Result<PemBlock, ConfigError> take_block(std::string_view& text, std::size_t line) {
    const std::string place = " that begins at line " + std::to_string(line);
    const std::size_t label_end = text.find(dashes, begin_mark.size());
    PemBlock block{.line = line};
    block.label = text.substr(begin_mark.size(), label_end - begin_mark.size());
    const std::size_t first = label_end == not_found ? text.size() : label_end + dashes.size();
    const std::size_t last = text.find(dashes, first);
    const std::string end = std::string(end_mark) + block.label + std::string(dashes);
    if (last == not_found || !text.substr(last).starts_with(end)) {
        return ConfigError{"lacks the END line of the block" + place};
    }
    const std::string_view body = text.substr(first, last - first);
    text.remove_prefix(last + end.size());
    block.is_encrypted =
        block.label.starts_with("ENCRYPTED ") || body.find(",ENCRYPTED") != not_found;
    if (block.is_encrypted) return block;
    auto der = from_base64(body);
    if (!der) return ConfigError{"has invalid Base64 in the block" + place};
    block.der = std::move(*der);
    return block;
}

}  // namespace

Result<std::vector<PemBlock>, ConfigError> read_pem(std::string_view text) {
    if (text.size() > pem_bytes_max) return ConfigError{"is larger than 1 MiB"};
    std::vector<PemBlock> blocks;
    for (std::size_t line = 1;;) {
        const std::string_view between = text.substr(0, text.find(begin_mark));
        const std::size_t stray_end = between.find(end_mark);
        line += count_line_ends(between.substr(0, stray_end));
        if (stray_end != not_found) {
            return ConfigError{"has an END without a BEGIN at line " + std::to_string(line)};
        }
        if (const std::size_t body = find_body(between); body != not_found) {
            const std::size_t body_line = line - count_line_ends(between.substr(body));
            return ConfigError{"has Base64 without a valid BEGIN at line " +
                               std::to_string(body_line)};
        }
        if (between.size() == text.size()) return blocks;
        if (!last_line_is_blank(between)) {
            return ConfigError{"has text before the BEGIN at line " + std::to_string(line) +
                               "; remove that text or the whole block"};
        }
        text.remove_prefix(between.size());
        const std::string_view from_begin = text;
        auto block = take_block(text, line);
        if (!block) return block.error();
        blocks.push_back(std::move(*block));
        line += count_line_ends(from_begin.substr(0, from_begin.size() - text.size()));
    }
}

bool holds_pem(std::string_view bytes) {
    return bytes.find("-----BEGIN") != std::string_view::npos;
}

Result<std::string, ConfigError> pem_text_of(std::string_view bytes) {
    // DER begins with a SEQUENCE tag and a long-form length, which no text does.
    if (bytes.starts_with("\x30\x81") || bytes.starts_with("\x30\x82")) {
        return ConfigError{"is in DER or PKCS #12 format; convert it to PEM with openssl"};
    }
    if (holds_pem(bytes) && bytes.find('\0') != std::string_view::npos) {
        return ConfigError{"mixes ASCII with UTF-16 or NUL bytes; save it as UTF-8"};
    }
    auto text = as_utf8(bytes);
    if (!text) return ConfigError{"is not a PEM file: it is not UTF-8 or UTF-16 text"};
    return {boost::system::in_place_value, std::move(*text)};
}

std::string write_pem(std::string_view label, std::string_view der) {
    constexpr std::size_t bytes_per_line = 48;
    const std::string tail = std::string(label) + std::string(dashes) + '\n';
    std::string text = std::string(begin_mark) + tail;
    for (std::size_t at = 0; at < der.size(); at += bytes_per_line) {
        const std::string_view piece = der.substr(at, bytes_per_line);
        std::string line((piece.size() + 2) / 3 * 4 + 1, '\0');
        EVP_EncodeBlock(reinterpret_cast<unsigned char*>(line.data()),
                        reinterpret_cast<const unsigned char*>(piece.data()),
                        static_cast<int>(piece.size()));
        line.back() = '\n';
        text += line;
    }
    return text + std::string(end_mark) + tail;
}

}  // namespace gavel::tls
