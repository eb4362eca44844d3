#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/address.h"
#include "base/result.h"

// An access token consists of "gavel_", an ID of 16 hexadecimal digits, "_", and a secret of 32 to
// 128 hexadecimal digits.
namespace gavel::tls {

// The parts of a token that may be stored.
struct TokenDigest {
    std::uint64_t id{};
    std::array<char, 32> digest{};  // This is the SHA-256 of the secret.

    std::string_view digest_text() const { return {digest.data(), digest.size()}; }
    // Compares in constant time.
    bool has_digest(std::string_view other) const;
};

// The text form is the ID and the digest in hexadecimal, separated by a colon.
std::string to_string(const TokenDigest& digest);
std::optional<TokenDigest> parse_token_digest(std::string_view text);

// The duration of the comparison depends only on the lengths.
bool constant_time_equal(std::string_view one, std::string_view other);

// Generates a token with a secret of 192 random bits.
std::string make_token();
std::uint64_t make_token_id();
// Returns the token with this ID for the bearer of a JWT. Its secret can be computed from the JWT,
// but not from the JWT's digest.
std::string derive_token(std::uint64_t id, std::string_view jwt);
// Returns the SHA-256 of the JWT, as 32 bytes.
std::string digest_jwt(std::string_view jwt);
// Returns nothing if the text is not a token.
std::optional<TokenDigest> digest_token(std::string_view token);

// Reads a file that contains exactly one token, in UTF-8. An error names the option and
// the file, and never shows the content.
Result<std::string, ConfigError> read_token_file(const std::string& option,
                                                 const std::string& path);

// Reads a token from a descriptor. Set `is_one_line` for a terminal, which sends a line but no end
// of file.
Result<std::string, ConfigError> read_token(int file, const std::string& source, bool is_one_line);

// Replaces the secret of each token with "[secret]", even if the token is percent-encoded.
std::string redact_secrets(std::string text);
// Does the same, and also replaces the signature of each JWT. Responses do not use this, because
// they may return stored data that has this form.
std::string redact_for_log(std::string text);

}  // namespace gavel::tls
