
#include <algorithm>

#include "daemon/config/options.h"

namespace gavel::daemon {

std::optional<ClientUrl> parse_client_url(std::string_view text) {
    const auto scheme_end = text.find("://");
    if (scheme_end == std::string_view::npos) return std::nullopt;
    // A scheme is case-insensitive (RFC 3986, section 3.1).
    std::string scheme(text.substr(0, scheme_end));
    std::ranges::transform(scheme, scheme.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    });
    const bool is_secure = scheme == "https";
    if (!is_secure && scheme != "http") return std::nullopt;
    const auto address = parse_address(text.substr(scheme_end + 3));
    return address ? std::optional(ClientUrl{*address, is_secure}) : std::nullopt;
}

std::string to_string(const ClientUrl& url) {
    return (url.is_secure ? "https://" : "http://") + to_string(url.address);
}

}  // namespace gavel::daemon
