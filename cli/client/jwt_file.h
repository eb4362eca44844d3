#pragma once

#include <string>
#include <string_view>

#include "base/address.h"
#include "base/result.h"

namespace gavel::cli {

// Returns whether the text has the form of a signed JWT. It does not verify anything.
bool looks_like_jwt(std::string_view text);

// Reads a file that contains exactly one JWT, in UTF-8 or UTF-16. An error never shows the content.
Result<std::string, ConfigError> read_jwt_file(const std::string& path);

// Reads the file of --token-file. If it contains a JWT instead, the error says what to do.
Result<std::string, ConfigError> read_access_token_file(const std::string& path);

}  // namespace gavel::cli
