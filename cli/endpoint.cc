#include "cli/endpoint.h"

#include <algorithm>

namespace gavel::cli {

namespace {

constexpr std::string_view default_port = "7400";

bool is_port(std::string_view text) {
    const bool digits =
        std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
    if (!digits || text.empty() || text.size() > 5) return false;
    const int number = std::stoi(std::string(text));
    return number >= 1 && number <= 65535;
}

}  // namespace

std::string Endpoint::authority() const {
    return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + port;
}

std::string Endpoint::url() const { return (is_secure ? "https://" : "http://") + authority(); }

Result<Endpoint, Complaint> parse_endpoint(std::string_view text, bool is_secure) {
    const Complaint complaint{"'" + std::string(text) + "' is not an endpoint such as " +
                              std::string(default_endpoint)};
    std::string_view rest = text;
    if (const auto scheme = rest.find("://"); scheme != std::string_view::npos) {
        is_secure = rest.substr(0, scheme) == "https";
        if (!is_secure && rest.substr(0, scheme) != "http")
            return Complaint{complaint.text + " (only http and https are spoken)"};
        rest.remove_prefix(scheme + 3);
    }
    if (rest.ends_with('/')) rest.remove_suffix(1);

    Endpoint endpoint{.host = {}, .port = std::string(default_port), .is_secure = is_secure};
    std::string_view after_host;
    if (rest.starts_with('[')) {
        const auto close = rest.find(']');
        if (close == std::string_view::npos) return complaint;
        endpoint.host = rest.substr(1, close - 1);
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

Result<std::vector<Endpoint>, Complaint> choose_endpoints(const std::vector<std::string>& flags,
                                                          std::string_view environment,
                                                          bool is_secure) {
    std::vector<std::string> texts = flags;
    while (flags.empty() && !environment.empty()) {
        const auto comma = std::min(environment.find(','), environment.size());
        // People put blanks behind commas.
        std::string entry(environment.substr(0, comma));
        entry.erase(entry.find_last_not_of(" \t\r\n") + 1)
            .erase(0, entry.find_first_not_of(" \t\r\n"));
        if (!entry.empty()) texts.push_back(std::move(entry));
        environment.remove_prefix(std::min(comma + 1, environment.size()));
    }
    if (texts.empty()) texts.emplace_back(default_endpoint.substr(default_endpoint.rfind('/') + 1));

    std::vector<Endpoint> endpoints;
    for (const auto& text : texts) {
        auto endpoint = parse_endpoint(text, is_secure);
        if (!endpoint) return endpoint.error();
        endpoints.push_back(*std::move(endpoint));
    }
    return endpoints;
}

}  // namespace gavel::cli
