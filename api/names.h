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

// A name is UTF-8 without control characters. It consists of segments separated by '/', none of
// which is empty, "." or "..". A key name has at most 2,048 bytes, and a lock name at most 400.
// Writing a key name of more than 400 bytes also needs format level 8, which the core checks.
std::optional<Unfit> check_key_name(std::string_view name);
std::optional<Unfit> check_lock_name(std::string_view name);
// A prefix is the beginning of a valid name. It may be empty, or end anywhere.
std::optional<Unfit> check_key_prefix(std::string_view prefix);
std::optional<Unfit> check_lock_prefix(std::string_view prefix);
// In a path, the prefix must not be empty.
std::optional<Unfit> check_prefix_in_path(std::string_view prefix);
// A quota or a schema for `app/*` would apply only to names with that asterisk.
std::optional<Unfit> check_no_wildcard(std::string_view prefix);
// This accepts a key name, or a tree of keys, which is a key name and a slash.
std::optional<Unfit> check_key_or_tree(std::string_view name);
// This accepts only a tree of keys.
std::optional<Unfit> check_tree_name(std::string_view name);
// The Consul API can store a key whose name has any segments.
std::optional<Unfit> check_consul_key_name(std::string_view name);

using NameCheck = std::optional<Unfit> (*)(std::string_view name);

// Percent-decodes a part of a path and validates it.
Result<std::string, Unfit> decode_name(std::string_view encoded, NameCheck check);

// A text that people read, for session names and content types: UTF-8 of at most 256 bytes
// without control characters.
std::optional<Unfit> check_label(std::string_view label);
// The label of a run is such a text of 1 to 128 bytes.
std::optional<Unfit> check_run_label(std::string_view label);

// The type of a value, such as text/plain: a label that is a type and a subtype, each a token (RFC
// 9110, section 5.6.2), and maybe parameters, which are the client's own business.
std::optional<Unfit> check_content_type(std::string_view type);

// 1 to 63 of a-z, 0-9 and '-'.
std::optional<Unfit> check_member_name(std::string_view name);
// HOST:PORT, with a name, an IPv4 address or an IPv6 address in brackets that others can reach.
std::optional<Unfit> check_address(std::string_view address);

}  // namespace gavel::api
