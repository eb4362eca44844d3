#include "api/names.h"

#include <algorithm>

#include "base/address.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::member_name_bytes_max;

bool is_printable_ascii(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

bool has_control(std::string_view text) {
    for (; !text.empty(); text.remove_prefix(1)) {
        if (begins_with_control(text)) return true;
    }
    return false;
}

// The length of the token (RFC 9110, section 5.6.2) that the text begins with.
std::size_t token_length(std::string_view text) {
    constexpr std::string_view marks = "!#$%&'*+-.^_`|~";
    const auto end = std::ranges::find_if_not(text, [&](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
               marks.find(c) != std::string_view::npos;
    });
    return static_cast<std::size_t>(end - text.begin());
}

std::optional<Unfit> check_length(std::string_view text, std::size_t bytes_max) {
    if (text.size() <= bytes_max) return std::nullopt;
    return Unfit{"must not be longer than " + std::to_string(bytes_max) + " bytes"};
}

std::optional<Unfit> check_line(std::string_view text, std::size_t bytes_max) {
    if (auto unfit = check_length(text, bytes_max)) return unfit;
    if (is_printable_ascii(text)) return std::nullopt;
    if (!valid_utf8(text)) return Unfit{"must be valid UTF-8"};
    if (has_control(text)) return Unfit{"must not contain control characters"};
    return std::nullopt;
}

std::optional<Unfit> check_segment(std::string_view segment) {
    if (segment.empty()) return Unfit{"must not contain an empty segment"};
    if (segment == "." || segment == "..") return Unfit{"must not contain a '.' or '..' segment"};
    return std::nullopt;
}

std::optional<Unfit> check_prefix(std::string_view prefix, std::size_t bytes_max) {
    if (auto unfit = check_line(prefix, bytes_max)) return unfit;
    // Users of etcd and ZooKeeper are used to a leading slash.
    if (prefix.starts_with('/'))
        return Unfit{"must not contain an empty segment; remove the leading slash"};
    for (auto end = prefix.find('/'); end != std::string_view::npos; end = prefix.find('/')) {
        if (auto unfit = check_segment(prefix.substr(0, end))) return unfit;
        prefix.remove_prefix(end + 1);
    }
    return std::nullopt;
}

std::optional<Unfit> check_segmented_name(std::string_view name, std::size_t bytes_max) {
    if (name.empty()) return Unfit{"must not be empty"};
    if (auto unfit = check_prefix(name, bytes_max)) return unfit;
    if (name.ends_with('/'))
        return Unfit{"must not contain an empty segment; remove the trailing slash"};
    return check_segment(name.substr(name.rfind('/') + 1));
}

}  // namespace

std::optional<Unfit> check_key_name(std::string_view name) {
    return check_segmented_name(name, statemachine::key_name_bytes_max);
}

std::optional<Unfit> check_lock_name(std::string_view name) {
    return check_segmented_name(name, statemachine::name_bytes_max);
}

std::optional<Unfit> check_key_prefix(std::string_view prefix) {
    return check_prefix(prefix, statemachine::key_name_bytes_max);
}

std::optional<Unfit> check_lock_prefix(std::string_view prefix) {
    return check_prefix(prefix, statemachine::name_bytes_max);
}

std::optional<Unfit> check_tree_name(std::string_view name) {
    if (!name.ends_with('/')) return Unfit{"must end with a slash, such as prod/"};
    if (auto invalid = check_no_wildcard(name)) return invalid;
    return check_key_or_tree(name);
}

std::optional<Unfit> check_key_or_tree(std::string_view name) {
    return name.ends_with('/') ? check_key_prefix(name) : check_key_name(name);
}

std::optional<Unfit> check_consul_key_name(std::string_view name) {
    return check_line(name, statemachine::key_name_bytes_max);
}

std::optional<Unfit> check_prefix_in_path(std::string_view prefix) {
    return prefix.empty() ? Unfit{"must not be empty"} : check_key_prefix(prefix);
}

std::optional<Unfit> check_no_wildcard(std::string_view prefix) {
    if (!prefix.ends_with('*')) return std::nullopt;
    return Unfit{R"(wildcards are not supported; "app/" covers everything under app)"};
}

Result<std::string, Unfit> decode_name(std::string_view encoded, NameCheck check) {
    auto name = percent_decode(encoded);
    if (!name) return Unfit{"contains a '%' that is not followed by two hexadecimal digits"};
    if (auto unfit = check(*name)) return *std::move(unfit);
    // The tag is needed because an Unfit can also be made from a string.
    return {boost::system::in_place_value, *std::move(name)};
}

std::optional<Unfit> check_label(std::string_view label) {
    return check_line(label, statemachine::label_bytes_max);
}

std::optional<Unfit> check_run_label(std::string_view label) {
    if (label.empty()) return Unfit{"must not be empty"};
    return check_line(label, statemachine::run_label_bytes_max);
}

std::optional<Unfit> check_content_type(std::string_view type) {
    if (auto unfit = check_label(type)) return unfit;
    constexpr const char* otherwise = "must have the form TYPE/SUBTYPE";
    const auto main = token_length(type);
    if (main == 0 || main == type.size() || type[main] != '/') return Unfit{otherwise};
    type.remove_prefix(main + 1);
    const auto subtype = token_length(type);
    type.remove_prefix(subtype);
    type.remove_prefix(std::min(type.find_first_not_of(' '), type.size()));
    if (subtype == 0 || (!type.empty() && type.front() != ';')) return Unfit{otherwise};
    return std::nullopt;
}

std::optional<Unfit> check_member_name(std::string_view name) {
    const bool fits = std::ranges::all_of(
        name, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; });
    if (!fits || name.empty() || name.size() > member_name_bytes_max) {
        return Unfit{"must have 1 to 63 characters from a-z, 0-9 and '-'"};
    }
    return std::nullopt;
}

std::optional<Unfit> check_address(std::string_view address) {
    if (auto unfit = check_length(address, statemachine::address_bytes_max)) return unfit;
    const auto parsed = parse_address(address);
    if (!parsed) return Unfit{parsed.error().what};
    // Members' addresses are compared as texts, so a port has one spelling.
    if (to_string(*parsed) != address) return Unfit{"must not have a leading zero in the port"};
    // A zone means something on one machine only.
    if (is_wildcard(*parsed) || parsed->host.find('%') != std::string::npos) {
        return Unfit{"must be an address that other members can connect to"};
    }
    return std::nullopt;
}

}  // namespace gavel::api
