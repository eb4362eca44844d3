#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gavel {

inline constexpr std::size_t host_bytes_max = 253;  // RFC 1035, section 2.3.4; no final dot.

// Where to listen or to dial: a name or a numeric address, and a port.
struct Address {
    std::string host{};
    std::uint16_t port{};

    // Hosts compare without case (RFC 4343), and stay as they were written.
    std::weak_ordering operator<=>(const Address& other) const;
    bool operator==(const Address& other) const { return std::is_eq(*this <=> other); }
};

// What is wrong with a piece of configuration, in words for the operator who wrote it.
struct ConfigError {
    std::string what{};
};

// "host:port", "10.0.0.1:7500" or "[::1]:7500". `port_min` 0 allows a port of the kernel's choice.
Result<Address, ConfigError> parse_address(std::string_view text, std::uint16_t port_min = 1);
std::string to_string(const Address& address);

bool same_host(std::string_view one, std::string_view other);
// Whether the host is an IP address, which needs no lookup.
bool is_numeric(const Address& address);
// Whether only this machine can reach it: localhost, 127.0.0.0/8 or ::1.
bool is_loopback(const Address& address);
// Whether it stands for all addresses of a machine, so that nobody can dial it: 0.0.0.0 or ::.
bool is_wildcard(const Address& address);

}  // namespace gavel
