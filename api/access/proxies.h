#pragma once

#include <span>
#include <string>
#include <string_view>

// These functions find a client's address behind trusted proxies. No right depends on an address.
namespace gavel::api {

// Accepts an IP address, or a range such as 10.0.0.0/24.
bool is_address_range(std::string_view text);

// Returns the address that the outermost trusted proxy added to X-Forwarded-For. The client may
// have forged all entries before it.
std::string forwarded_client(std::span<const std::string> proxies, std::string peer,
                             std::string_view forwarded_for);

}  // namespace gavel::api
