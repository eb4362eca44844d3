#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"

namespace gavel::tls {

// This is four times the size of Debian's bundle of public CAs.
inline constexpr std::size_t pem_bytes_max = 1 << 20;

// The content between a BEGIN line and its END line (RFC 7468).
struct PemBlock {
    std::string label{};  // An example is "CERTIFICATE".
    std::string der{};
    std::size_t line{};
    bool is_encrypted{};

    bool is_key() const { return label.ends_with("PRIVATE KEY"); }
};

// Reads the blocks of a PEM text, and ignores other text between them. It fails unless every block
// can be read.
//
// An error completes a sentence that begins with the file's name. It never quotes the text, which
// may be a private key.
Result<std::vector<PemBlock>, ConfigError> read_pem(std::string_view text);

bool holds_pem(std::string_view bytes);

// Returns the text of a file, which must be UTF-8. Errors have the form of read_pem().
Result<std::string, ConfigError> pem_text_of(std::string_view bytes);

}  // namespace gavel::tls
