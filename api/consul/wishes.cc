#include "api/consul/wishes.h"

#include <algorithm>

#include "api/consul/go_text.h"
#include "base/hex.h"

namespace gavel::api::consul {
namespace {

constexpr std::chrono::minutes wait_default{5};

std::optional<std::string> decode_form(std::string_view encoded) {
    std::string text(encoded);
    std::ranges::replace(text, '+', ' ');
    return percent_decode(text);
}

std::string encode_form(std::string_view text) {
    std::string encoded;
    for (const char c : text)
        encoded += c == ' ' ? "+" : c == '/' ? "%2F" : percent_encode({&c, 1});
    return encoded;
}

// Takes the next part of a query: its name, and what follows the '='.
std::pair<std::string_view, std::string_view> take_part(std::string_view& query) {
    const auto part = query.substr(0, query.find_first_of("&;"));
    query.remove_prefix(std::min(part.size() + 1, query.size()));
    const auto name = part.substr(0, part.find('='));
    return {name, part.substr(std::min(name.size() + 1, part.size()))};
}

}  // namespace

Wishes::Wishes(std::string_view query) {
    while (!query.empty()) {
        const auto part = take_part(query);
        auto name = decode_form(part.first);
        auto value = decode_form(part.second);
        is_sound_ = is_sound_ && name && value;
        if (name && value && !name->empty())
            given_.emplace_back(*std::move(name), *std::move(value));
    }
}

bool Wishes::has(std::string_view name) const {
    return std::ranges::any_of(given_, [name](const auto& one) { return one.first == name; });
}

std::string_view Wishes::value(std::string_view name) const {
    const auto found =
        std::ranges::find_if(given_, [name](const auto& one) { return one.first == name; });
    return found != given_.end() ? std::string_view(found->second) : std::string_view();
}

std::optional<Refusal> Wishes::conflict(std::initializer_list<std::string_view> names) const {
    if (std::ranges::count_if(names, [this](std::string_view name) { return has(name); }) < 2)
        return std::nullopt;
    auto sorted = given_;
    std::ranges::stable_sort(sorted, {},
                             [](const auto& one) -> const std::string& { return one.first; });
    std::string query;
    for (const auto& [name, value] : sorted) {
        if (name != "token")
            query += (query.empty() ? "" : "&") + encode_form(name) + '=' + encode_form(value);
    }
    return Refusal{400, "Conflicting flags: " + query};
}

Result<ReadWish, Refusal> read_wish(const Call& call, const Wishes& wishes) {
    ReadWish wish{.is_stale = wishes.has("stale"), .wait = wait_default};
    bool is_bounded = false;
    if (const auto text = wishes.value("max_stale"); !text.empty()) {
        const auto bound = parse_go_duration(text);
        if (!bound) return Refusal{400, "Invalid max_stale value " + go_quoted(text)};
        is_bounded = bound->count() > 0;
    }
    if ((wish.is_stale || is_bounded) && wishes.has("consistent"))
        return Refusal{400, "Cannot specify ?stale with ?consistent, conflicting semantics."};
    // A confirmed read keeps any bound.
    if (is_bounded) wish.is_stale = false;

    if (const auto text = wishes.value("wait"); !text.empty()) {
        const auto wait = parse_go_duration(text);
        if (!wait) return Refusal{400, "Invalid wait time"};
        if (wait->count() > 0) wish.wait = std::chrono::ceil<std::chrono::milliseconds>(*wait);
    }
    wish.wait = std::min(wish.wait, call.services.options.wait_max);
    if (const auto text = wishes.value("index"); !text.empty()) {
        const auto index = parse_go_number(text);
        if (!index) return Refusal{400, "Invalid index"};
        wish.index = *index;
    }
    return wish;
}

std::optional<Refusal> other_datacenter(const Call& call) {
    const Wishes wishes(call.request.query());
    const auto asked = wishes.value("dc");
    if (asked.empty() || asked == call.services.options.consul.datacenter) return std::nullopt;
    return Refusal{500, "No path to datacenter"};
}

std::optional<Refusal> too_large(const Call& call, std::string_view consul_option) {
    const std::size_t size = call.request.body.size();
    if (size <= body_bytes_max) return std::nullopt;
    return Refusal{413, "Request body(" + std::to_string(size) +
                            " bytes) too large, max size: " + std::to_string(body_bytes_max) +
                            " bytes. See https://www.consul.io/docs/agent/options.html#" +
                            std::string(consul_option) + '.'};
}

void adopt(Request& request) {
    std::string token(Wishes(request.query()).value("token"));
    const auto* field = request.header("x-consul-token");
    if (token.empty() && field != nullptr) token = *field;
    std::erase_if(request.headers, [&](const Header& header) {
        // A proxy's own scheme is no token.
        if (header.name == "authorization")
            return !token.empty() || !lower(header.value).starts_with("bearer ");
        return among(ignored_fields, header.name);
    });
    if (!token.empty()) request.headers.push_back({"authorization", "Bearer " + token});
}

std::string without_token(std::string_view target) {
    std::string told(target.substr(0, target.find('?')));
    std::string_view query = target.substr(std::min(told.size() + 1, target.size()));
    for (char before = '?'; !query.empty(); before = '&') {
        const auto part = query.substr(0, query.find_first_of("&;"));
        const bool is_token = decode_form(take_part(query).first) == "token";
        told.append(1, before).append(is_token ? "token=hidden" : part);
    }
    return told;
}

}  // namespace gavel::api::consul
