#include "daemon/config/options.h"

#include <absl/strings/ascii.h>

#include "daemon/process/signals.h"

namespace gavel::daemon {

std::optional<ClientUrl> parse_client_url(std::string_view text) {
    const auto scheme_end = text.find("://");
    if (scheme_end == std::string_view::npos) return std::nullopt;
    // A scheme is case-insensitive (RFC 3986, section 3.1).
    const std::string scheme = absl::AsciiStrToLower(std::string(text.substr(0, scheme_end)));
    const bool is_secure = scheme == "https";
    if (!is_secure && scheme != "http") return std::nullopt;
    const auto address = parse_address(text.substr(scheme_end + 3));
    return address ? std::optional(ClientUrl{*address, is_secure}) : std::nullopt;
}

std::string to_string(const ClientUrl& url) {
    return (url.is_secure ? "https://" : "http://") + to_string(url.address);
}

const TokenReader::Token& TokenReader::read(const std::string& path) const {
    std::optional<Token>& token = *token_;
    if (token) return *token;
    std::optional<ExitOnStopSignal> stop;
    std::error_code unknown;
    if (std::filesystem::is_other(path, unknown) && are_stop_signals_blocked()) stop.emplace();
    return token.emplace(tls::read_token_file(option_, path));
}

}  // namespace gavel::daemon
