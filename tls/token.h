#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/address.h"
#include "base/result.h"

// Access tokens as text: "gavel_", an id of 16 hexadecimal digits, "_", and a secret of 32 to 128.
namespace gavel::tls {

// All that may be kept of a token.
struct TokenProof {
    std::uint64_t id{};
    std::array<char, 32> digest{};  // SHA-256 of the secret.

    std::string_view digest_text() const { return {digest.data(), digest.size()}; }
    // In constant time.
    bool has_digest(std::string_view other) const;
};

// In a time that depends on their lengths alone.
bool is_same_secret(std::string_view one, std::string_view other);

// With a secret of 192 random bits.
std::string make_token();
// None: the text is no token.
std::optional<TokenProof> proof_of(std::string_view token);

// The one token that a file holds, however an editor has saved it. An error names the option and
// the file, and never shows what is in it.
Result<std::string, ConfigError> read_token_file(const std::string& option,
                                                 const std::string& path);

// The same from a descriptor. A terminal gives one line, and no end.
Result<std::string, ConfigError> read_token(int file, const std::string& called, bool is_one_line);

// The text with "[secret]" in place of each token's secret, also of a percent-encoded one.
std::string without_secrets(std::string text);

}  // namespace gavel::tls
