#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gavel::api {

// Why a piece of the request is not what it should be, in words for the caller.
struct Unfit {
    std::string why{};
};

// A name of a lock or a key: 1 to 400 bytes of UTF-8, segments separated by '/', none of them
// empty, "." or "..", no control characters. Gives the name decoded.
Result<std::string, Unfit> decode_name(std::string_view encoded);
// The same rules for a name that is not encoded (any more).
std::optional<Unfit> check_name(std::string_view name);
// A prefix of names: bounded, UTF-8, no control characters; it may be empty or end anywhere.
std::optional<Unfit> check_prefix(std::string_view prefix);
// One that is not empty and that a name may begin with, from a path.
Result<std::string, Unfit> decode_prefix(std::string_view encoded);
// A text that people read, for session names and content types: UTF-8 of at most 256 bytes
// without control characters.
std::optional<Unfit> check_label(std::string_view label);

// The type of a value, such as text/plain: a label that is a type and a subtype, each a token (RFC
// 9110, section 5.6.2), and maybe parameters, which are the client's own business.
std::optional<Unfit> check_content_type(std::string_view type);

// 1 to 63 of a-z, 0-9 and '-'.
std::optional<Unfit> check_member_name(std::string_view name);
// HOST:PORT, with a name, an IPv4 address or an IPv6 address in brackets that others can reach.
std::optional<Unfit> check_address(std::string_view address);

}  // namespace gavel::api
