#include "cli/client/endpoint.h"

#include <algorithm>

#include "base/address.h"
#include "cli/common/text.h"
#include "net/sockets.h"

namespace gavel::cli {

namespace {

constexpr std::string_view default_port = "7400";

bool is_port(std::string_view text) {
    return text.size() <= 5 && parse_integer<std::uint16_t>(text).value_or(0) != 0;
}

Result<Endpoint, Complaint> parse_socket(std::string_view text) {
    std::string_view path = text.substr(text.find(':') + 1);
    if (path.starts_with("//")) path.remove_prefix(2);
    while (path.starts_with("//")) path.remove_prefix(1);  // Its URL would lose them.
    if (!path.starts_with('/') || path.size() > net::socket_path_bytes_max ||
        path.find('\0') != std::string_view::npos) {
        return Complaint{"'" + std::string(text) +
                         "' is not a valid socket endpoint: expected unix: and an absolute path of "
                         "at most 107 bytes"};
    }
    return Endpoint{
        .host = "localhost", .port = std::string(default_port), .socket = std::string(path)};
}

}  // namespace

std::string Endpoint::authority() const {
    const std::string text = to_string(Address{host, 0});
    return text.substr(0, text.rfind(':') + 1) + port;
}

std::string Endpoint::url() const {
    if (is_socket()) return "unix:" + socket;
    return (is_secure ? "https://" : "http://") + authority();
}

Result<Endpoint, Complaint> parse_endpoint(std::string_view text, bool is_secure) {
    // Schemes are case-insensitive (RFC 3986, section 3.1).
    const std::string folded = lower(std::string(text));
    // "unix:7400" is a host and a port.
    if (folded.starts_with("unix:") && !text.ends_with('/') &&
        text.find('/') != std::string::npos) {
        return parse_socket(text);
    }
    const bool may_mean_a_socket = text.starts_with('/') || folded.starts_with("unix:");
    const Complaint complaint{"'" + std::string(text) +
                              "' is not a valid endpoint: expected a URL such as " +
                              std::string(may_mean_a_socket ? "unix:/PATH" : default_endpoint)};
    std::string_view rest = text;
    if (const auto scheme = rest.find("://"); scheme != std::string_view::npos) {
        is_secure = folded.substr(0, scheme) == "https";
        if (!is_secure && folded.substr(0, scheme) != "http")
            return Complaint{complaint.text + " (the scheme must be http, https or unix)"};
        rest.remove_prefix(scheme + 3);
    }
    if (rest.ends_with('/')) rest.remove_suffix(1);

    Endpoint endpoint{.host = {}, .port = std::string(default_port), .is_secure = is_secure};
    std::string_view after_host;
    if (rest.starts_with('[')) {
        const auto close = rest.find(']');
        if (close == std::string_view::npos) return complaint;
        const auto address = parse_address(std::string(rest.substr(0, close + 1)) + ":1");
        if (!address) return complaint;
        endpoint.host = address->host;
        after_host = rest.substr(close + 1);
    } else {
        const auto colon = std::min(rest.find(':'), rest.size());
        endpoint.host = rest.substr(0, colon);
        after_host = rest.substr(colon);
    }
    if (!after_host.empty()) {
        if (after_host.front() != ':' || !is_port(after_host.substr(1))) return complaint;
        endpoint.port = after_host.substr(1);
    }
    const bool odd = endpoint.host.find_first_of("/?#@[] \t\r\n") != std::string::npos;
    if (endpoint.host.empty() || odd) return complaint;
    return endpoint;
}

bool same_place(std::string_view one, std::string_view other) {
    const auto a = parse_endpoint(one);
    const auto b = parse_endpoint(other);
    return a && b && a->is_at(*b);
}

std::vector<std::string> split_endpoints(std::string_view list) {
    std::vector<std::string> entries = split_list(list);
    std::erase_if(entries, [](const std::string& entry) { return entry.empty(); });
    return entries;
}

}  // namespace gavel::cli
