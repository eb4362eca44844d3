#include "cli/client/jwt_file.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "cli/common/text.h"
#include "cli/files/input.h"
#include "tls/text_encoding.h"
#include "tls/token.h"

namespace gavel::cli {

bool looks_like_jwt(std::string_view text) {
    constexpr std::string_view allowed =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_=.";
    // A header is a JSON object, whose start becomes "ey" or "ew" in base64. The length tells a JWT
    // from a file name such as eye.ci.jwt.
    constexpr std::size_t jwt_bytes_min = 64;
    const bool has_header = text.starts_with("ey") || text.starts_with("ew");
    return has_header && text.size() >= jwt_bytes_min && !text.ends_with('.') &&
           std::ranges::count(text, '.') == 2 &&
           text.find_first_not_of(allowed) == std::string_view::npos;
}

Result<std::string, ConfigError> read_jwt_file(const std::string& path) {
    // A member accepts a body of 16 KiB, and UTF-16 doubles the size of a file.
    constexpr std::size_t jwt_bytes_max = (16U << 10U) - std::string_view(R"({"jwt":""})").size();
    constexpr std::size_t saved_bytes_max = 64U << 10U;
    if (looks_like_jwt(trimmed(path)) || tls::redact_for_log(path) != path)
        return ConfigError{"--jwt-file: expected the path of a file, not the token itself"};
    Complaint complaint;
    const auto bytes = read_input(path, complaint, saved_bytes_max);
    if (!bytes) return ConfigError{"--jwt-file: " + complaint.text};

    const std::string source = path + " (--jwt-file)";
    std::string text = trimmed(tls::as_utf8(*bytes).value_or("?"));
    if (text.empty()) return ConfigError{source + " is empty"};
    if (tls::digest_token(text))
        return ConfigError{source + " contains an access token, not a JWT; use --token-file"};
    if (!looks_like_jwt(text))
        return ConfigError{source +
                           " must contain exactly one JWT of the form HEADER.CLAIMS.SIGNATURE"};
    if (text.size() > jwt_bytes_max) return ConfigError{source + " has a JWT larger than 16 KiB"};
    return {boost::system::in_place_value, std::move(text)};
}

Result<std::string, ConfigError> read_access_token_file(const std::string& path) {
    if (looks_like_jwt(trimmed(path)))
        return ConfigError{"--token-file: expected the path of a file, not a JWT; see --jwt-file"};
    auto token = tls::read_token_file("--token-file", path);
    std::error_code unknown;
    if (!token && std::filesystem::is_regular_file(path, unknown) && read_jwt_file(path)) {
        return ConfigError{path + " (--token-file) contains a JWT, not an access token; use " +
                           "--jwt-file or GAVEL_JWT_FILE"};
    }
    return token;
}

}  // namespace gavel::cli
