#include "api/json/uri.h"

#include <arpa/inet.h>

#include <algorithm>
#include <utility>

#include "base/hex.h"

namespace gavel::api {
namespace {

bool is_uri_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_uri_digit(char c) { return c >= '0' && c <= '9'; }

bool has_only(std::string_view text, std::string_view punctuation) {
    return std::ranges::all_of(text, [&](char c) {
        return is_uri_letter(c) || is_uri_digit(c) || punctuation.contains(c);
    });
}

// Every component but the scheme allows unreserved characters, sub-delimiters and escapes.
bool is_uri_component(std::string_view text, std::string_view also_allowed) {
    return has_only(text, std::string("-._~!$&'()*+,;=%").append(also_allowed)) &&
           percent_decode(text).has_value();
}

// Removes the first delimiter and all that follows from `text`, and returns what followed.
std::optional<std::string_view> cut_after(std::string_view& text, char delimiter) {
    const std::size_t at = text.find(delimiter);
    if (at == std::string_view::npos) return std::nullopt;
    const auto rest = text.substr(at + 1);
    text = text.substr(0, at);
    return rest;
}

bool is_uri_authority(std::string_view text) {
    if (const auto host = cut_after(text, '@')) {
        if (!is_uri_component(text, ":")) return false;
        text = *host;
    }
    const auto is_port = [](std::string_view port) {
        return std::ranges::all_of(port, is_uri_digit);
    };
    if (!text.starts_with('[')) {
        const auto port = cut_after(text, ':');
        return is_uri_component(text, "") && is_port(port.value_or(""));
    }
    const auto rest = cut_after(text, ']');
    const std::string literal(text.substr(1));
    in6_addr address{};
    return rest && (rest->empty() || (rest->starts_with(':') && is_port(rest->substr(1)))) &&
           has_only(literal, ":.") && ::inet_pton(AF_INET6, literal.c_str(), &address) == 1;
}

// Applies the dot segments of `path` (section 5.2.4). `folder` has none, and is not scanned.
std::string joined_uri_path(std::string folder, std::string_view path) {
    for (std::optional<std::string_view> rest = path; rest;) {
        std::string_view segment = *rest;
        rest = cut_after(segment, '/');
        if (segment == "..") {
            if (folder.size() > 1) folder.resize(folder.rfind('/', folder.size() - 2) + 1);
        } else if (segment != ".") {
            folder.append(segment).append(rest ? "/" : "");
        }
    }
    return folder;
}

}  // namespace

Uri Uri::split(std::string_view text) {
    Uri uri;
    uri.fragment = cut_after(text, '#');
    uri.query = cut_after(text, '?');
    if (const auto end = text.find_first_of(":/"); end < text.size() && text[end] == ':') {
        uri.scheme = text.substr(0, end);
        text.remove_prefix(end + 1);
    }
    if (text.starts_with("//")) {
        uri.authority = text.substr(2, text.find('/', 2) - 2);
        text.remove_prefix(2 + uri.authority->size());
    }
    uri.path = text;
    return uri;
}

bool Uri::is_valid() const {
    if (scheme && (scheme->empty() || !is_uri_letter(scheme->front()) || !has_only(*scheme, "+-.")))
        return false;
    return (!authority || is_uri_authority(*authority)) && is_uri_component(path, ":@/") &&
           is_uri_component(query.value_or(""), ":@/?") &&
           is_uri_component(fragment.value_or(""), ":@/?");
}

std::string Uri::resolve(const Uri& reference) const {
    Uri target = reference;
    std::string start;
    if (!reference.scheme) target.scheme = scheme;
    if (!reference.scheme && !reference.authority) {
        target.authority = authority;
        if (reference.path.empty()) {
            start = path;
            if (!reference.query) target.query = query;
        } else if (!reference.path.starts_with('/')) {
            start = authority && path.empty() ? "/" : path.substr(0, path.rfind('/') + 1);
        }
    }
    std::string text;
    if (target.scheme) text.append(*target.scheme).append(":");
    if (target.authority) text.append("//").append(*target.authority);
    text += joined_uri_path(std::move(start), reference.path);
    if (target.query) text.append("?").append(*target.query);
    return text;
}

}  // namespace gavel::api
