#include "base/address.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <optional>

namespace gavel {
namespace {

bool is_name(std::string_view host) {
    return std::ranges::all_of(host, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '-' || c == '.' || c == '_';
    });
}

// In the order of this machine's bytes.
std::optional<std::uint32_t> ipv4_of(const std::string& host) {
    in_addr ip{};
    if (inet_pton(AF_INET, host.c_str(), &ip) != 1) return std::nullopt;
    return ntohl(ip.s_addr);
}

// A zone may follow, as in fe80::1%eth0.
std::optional<in6_addr> ipv6_of(std::string_view host) {
    if (host.find('\0') != std::string_view::npos) return std::nullopt;
    const std::string without_zone(host.substr(0, host.find('%')));
    in6_addr ip{};
    if (inet_pton(AF_INET6, without_zone.c_str(), &ip) != 1) return std::nullopt;
    return ip;
}

// A URL writes the percent sign before a zone as %25 (RFC 6874). Returns the position of such a 25.
std::optional<std::size_t> zone_escape_in(std::string_view host) {
    const std::size_t at = host.find('%');
    if (at == std::string_view::npos) return std::nullopt;
    const std::string_view zone = host.substr(at + 1);
    return zone.size() > 2 && zone.starts_with("25") ? std::optional(at + 1) : std::nullopt;
}

std::weak_ordering compare_hosts(std::string_view one, std::string_view other) {
    const auto folded = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
    return std::lexicographical_compare_three_way(
        one.begin(), one.end(), other.begin(), other.end(),
        [&](char left, char right) { return folded(left) <=> folded(right); });
}

}  // namespace

std::weak_ordering Address::operator<=>(const Address& other) const {
    const auto hosts = compare_hosts(host, other.host);
    return std::is_eq(hosts) ? port <=> other.port : hosts;
}

bool same_host(std::string_view one, std::string_view other) {
    return std::is_eq(compare_hosts(one, other));
}

bool is_numeric(const Address& address) { return ipv4_of(address.host) || ipv6_of(address.host); }

Result<Address, ConfigError> parse_address(std::string_view text, std::uint16_t port_min) {
    const auto bad = [&](const std::string& why) {
        return ConfigError{"'" + std::string(text) + "' is not HOST:PORT: " + why};
    };
    if (text.find("://") != std::string_view::npos) return bad("omit the scheme, such as http://");
    const auto colon = text.rfind(':');
    if (colon == std::string_view::npos) return bad("the port is missing");

    std::string_view host = text.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) {
        host = host.substr(1, host.size() - 2);
        if (!ipv6_of(host)) return bad("the text in brackets is not an IPv6 address");
    } else if (host.find(':') != std::string_view::npos) {
        return bad("an IPv6 address must be in brackets");
    } else if (host.empty() || host.size() > host_bytes_max || !is_name(host)) {
        return bad("the host is not a valid name or IP address");
    }

    const std::string_view digits = text.substr(colon + 1);
    std::uint16_t port = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
    if (error != std::errc{} || end != digits.data() + digits.size() || port < port_min) {
        return bad("the port must be a number from " + std::to_string(port_min) + " to 65535");
    }
    Address address{std::string(host), port};
    if (const auto at = zone_escape_in(host)) address.host.erase(*at, 2);
    return address;
}

std::string to_string(const Address& address) {
    std::string host = address.host;
    if (const auto at = zone_escape_in(host)) host.insert(*at, "25");
    const bool v6 = host.find(':') != std::string::npos;
    return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(address.port);
}

bool is_loopback(const Address& address) {
    if (same_host(address.host, "localhost")) return true;
    if (const auto ip = ipv4_of(address.host)) return *ip >> 24U == 127;
    const auto ip = ipv6_of(address.host);
    return ip && IN6_IS_ADDR_LOOPBACK(&*ip);
}

bool is_wildcard(const Address& address) {
    if (const auto ip = ipv4_of(address.host)) return *ip == 0;
    const auto ip = ipv6_of(address.host);
    return ip &&
           (IN6_IS_ADDR_UNSPECIFIED(&*ip) || (IN6_IS_ADDR_V4MAPPED(&*ip) && ip->s6_addr32[3] == 0));
}

}  // namespace gavel
