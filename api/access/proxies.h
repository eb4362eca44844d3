#pragma once

#include <span>
#include <string>
#include <string_view>

// Whose word about a client's address is believed. No right rests on an address.
namespace gavel::api {

// An IP address, or a range such as 10.0.0.0/24.
bool is_address_range(std::string_view text);

// The last address of X-Forwarded-For that a listed proxy has written. A client may have made up
// all before it.
std::string client_behind(std::span<const std::string> proxies, std::string peer,
                          std::string_view forwarded_for);

}  // namespace gavel::api
