#include "tls/pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/utf8.h"
#include "tls/owned.h"

namespace gavel::tls {
namespace {

constexpr std::string_view begin_mark = "-----BEGIN";
constexpr std::string_view end_mark = "-----END";

// Returns the line number of each occurrence of the mark.
std::vector<std::size_t> lines_with(std::string_view text, std::string_view mark) {
    std::vector<std::size_t> lines;
    std::size_t line = 1;
    for (auto at = text.find(mark); at != std::string_view::npos; at = text.find(mark)) {
        line += static_cast<std::size_t>(std::ranges::count(text.substr(0, at), '\n'));
        lines.push_back(line);
        text.remove_prefix(at + mark.size());
    }
    return lines;
}

// Returns nothing at the end of the input, and at a block that OpenSSL rejects.
std::optional<PemBlock> read_block(BIO* input) {
    char* label = nullptr;
    char* headers = nullptr;
    unsigned char* der = nullptr;
    long size = 0;
    if (PEM_read_bio(input, &label, &headers, &der, &size) != 1) {
        ERR_clear_error();
        return std::nullopt;
    }
    PemBlock block{.label = label, .der = std::string(der, der + size)};
    block.is_encrypted =
        block.label.starts_with("ENCRYPTED ") || std::string_view(headers).contains(",ENCRYPTED");
    OPENSSL_free(label);
    OPENSSL_free(headers);
    OPENSSL_free(der);
    return block;
}

}  // namespace

Result<std::vector<PemBlock>, ConfigError> read_pem(std::string_view text) {
    if (text.size() > pem_bytes_max) return ConfigError{"is larger than 1 MiB"};
    std::vector<PemBlock> blocks;
    if (text.empty()) return blocks;
    const auto input =
        owned(checked(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))), BIO_free_all);
    while (auto block = read_block(input.get())) blocks.push_back(std::move(*block));

    // OpenSSL silently skips a block whose BEGIN line is indented, commented out or missing.
    const auto begins = lines_with(text, begin_mark);
    const std::size_t expected = std::max(begins.size(), lines_with(text, end_mark).size());
    if (blocks.size() < expected) {
        return ConfigError{"has an incomplete or malformed PEM block (read " +
                           std::to_string(blocks.size()) + " of " + std::to_string(expected) +
                           "); each BEGIN and END must be on its own line, without indentation"};
    }
    for (std::size_t at = 0; at < blocks.size(); ++at) blocks[at].line = begins.at(at);
    return blocks;
}

bool holds_pem(std::string_view bytes) { return bytes.contains(begin_mark); }

Result<std::string, ConfigError> pem_text_of(std::string_view bytes) {
    // DER begins with a SEQUENCE tag and a long-form length, which no text does.
    if (bytes.starts_with("\x30\x81") || bytes.starts_with("\x30\x82")) {
        return ConfigError{"is in DER or PKCS #12 format; convert it to PEM with openssl"};
    }
    auto text = as_utf8(bytes);
    if (!text) return ConfigError{not_utf8_text};
    return {boost::system::in_place_value, std::move(*text)};
}

}  // namespace gavel::tls
