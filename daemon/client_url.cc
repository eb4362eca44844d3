// ClientUrl of options.h. The fuzzers link it without the parsers of options.

#include "daemon/options.h"

namespace gavel::daemon {

std::optional<ClientUrl> parse_client_url(std::string_view text) {
    const bool is_secure = text.starts_with("https://");
    if (!is_secure && !text.starts_with("http://")) return std::nullopt;
    const auto address = parse_address(text.substr(text.find("://") + 3));
    return address ? std::optional(ClientUrl{*address, is_secure}) : std::nullopt;
}

std::string to_string(const ClientUrl& url) {
    return (url.is_secure ? "https://" : "http://") + to_string(url.address);
}

}  // namespace gavel::daemon
