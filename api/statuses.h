#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

namespace gavel::api {

struct HttpStatus {
    unsigned code{};
    std::string_view phrase{};
};

// These are all statuses that Gavel sends. The last row stands for any other.
inline constexpr auto http_statuses = std::to_array<HttpStatus>({
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {301, "Moved Permanently"},
    {304, "Not Modified"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {417, "Expectation Failed"},
    {421, "Misdirected Request"},
    {422, "Unprocessable Content"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Unknown Method"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
    {505, "HTTP Version Not Supported"},
    {507, "Insufficient Storage"},
    {0, "Unknown"},
});

constexpr std::size_t index_of_status(unsigned code) {
    const auto* last = http_statuses.end() - 1;
    const auto* found = std::ranges::find(http_statuses.begin(), last, code, &HttpStatus::code);
    return static_cast<std::size_t>(found - http_statuses.begin());
}

constexpr std::string_view reason_phrase(unsigned code) {
    return http_statuses[index_of_status(code)].phrase;
}

}  // namespace gavel::api
