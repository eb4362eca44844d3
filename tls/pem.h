#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"

namespace gavel::tls {

inline constexpr std::size_t pem_bytes_max = 1 << 20;  // Four times Debian's bundle of public CAs.

// What stands between a BEGIN line and its END line (RFC 7468).
struct PemBlock {
    std::string label{};  // "CERTIFICATE"
    std::string der{};    // Empty when it is encrypted.
    std::size_t line{};
    bool is_encrypted{};

    bool is_key() const { return label.ends_with("PRIVATE KEY"); }
};

// Reads the blocks of a text as people paste and join them: indented, with any line ends or none,
// with byte-order marks and comments between. OpenSSL's reader skips such blocks without a word.
// An error is the rest of a sentence that begins with the file's name. It never quotes the text,
// which may be a key.
Result<std::vector<PemBlock>, ConfigError> read_pem(std::string_view text);

bool holds_pem(std::string_view bytes);

// The text of a file that was saved in UTF-8 or UTF-16. Errors as of read_pem().
Result<std::string, ConfigError> pem_text_of(std::string_view bytes);

std::string write_pem(std::string_view label, std::string_view der);

}  // namespace gavel::tls
