#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace gavel::api {

enum class Method : std::uint8_t { get, head, put, post, remove, options, other };

std::string_view to_string(Method method);
Method parse_method(std::string_view name);

struct Header {
    std::string name{};  // Lower case.
    std::string value{};
};

// A request as the resources see it; how it came over the wire is the transport's business.
struct Request {
    Method method{};
    std::string target{};           // As sent: path and query, still percent-encoded.
    std::vector<Header> headers{};  // Repeated ones joined by ", " (RFC 9110, section 5.2).
    std::string body{};
    bool http_1_0{};
    bool keep_alive{true};
    std::string other_method{};  // As sent, of Method::other.

    // Null: absent. `name` in lower case.
    const std::string* header(std::string_view name) const {
        for (const auto& each : headers) {
            if (each.name == name) return &each.value;
        }
        return nullptr;
    }
    bool prefers(std::string_view preference) const;  // RFC 7240; give it in lower case.
    std::string_view path() const;
    std::string_view query() const;
};

// What a resource answers. Content-Length, Date and the common headers are added on the way out.
struct Response {
    unsigned status{200};
    std::string fields{};  // "Name: value\r\n", ready to be sent.
    std::string body{};
    Bytes shared_body{};  // Sent instead of `body` when not empty: a key's value, not copied.
    std::shared_ptr<void> share{};  // Of the budget, for a shared body that is not the state's.
    // What Gavel-Revision says; none: Call::revision. Never more than the body tells of.
    std::optional<std::uint64_t> applied{};
    bool close{};     // The connection ends with this answer.
    bool streamed{};  // GET answers with a stream, so that HEAD has no length to tell.

    Response& add(std::string_view name, std::string_view value);
    std::string_view content() const { return shared_body.empty() ? body : shared_body.view(); }
};

// Of ASCII, which is all that names and tokens of HTTP are made of.
std::string lower(std::string_view text);
// Returns the URL with its scheme in lower case. Schemes are case-insensitive (RFC 3986,
// section 3.1).
std::string with_lower_case_scheme(std::string_view url);
inline char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
// The same as lower(text) == small, without a copy.
inline bool is_in_any_case(std::string_view text, std::string_view small) {
    return std::ranges::equal(text, small, {}, [](char c) { return lower(c); });
}

inline bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool among(std::span<const std::string_view> names, std::string_view name);

}  // namespace gavel::api
