#include "api/consul/request.h"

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

// Consumes the next parameter of a query, and returns its name and value.
std::pair<std::string_view, std::string_view> take_parameter(std::string_view& query) {
    const auto part = query.substr(0, query.find_first_of("&;"));
    query.remove_prefix(std::min(part.size() + 1, query.size()));
    const auto name = part.substr(0, part.find('='));
    return {name, part.substr(std::min(name.size() + 1, part.size()))};
}

}  // namespace

QueryString::QueryString(std::string_view query) {
    while (!query.empty()) {
        const auto part = take_parameter(query);
        auto name = decode_form(part.first);
        auto value = decode_form(part.second);
        is_valid_ = is_valid_ && name && value;
        if (name && value && !name->empty())
            parameters_.emplace_back(*std::move(name), *std::move(value));
    }
}

bool QueryString::has(std::string_view name) const {
    return std::ranges::any_of(parameters_,
                               [name](const auto& entry) { return entry.first == name; });
}

std::string_view QueryString::value(std::string_view name) const {
    const auto found = std::ranges::find_if(
        parameters_, [name](const auto& entry) { return entry.first == name; });
    return found != parameters_.end() ? std::string_view(found->second) : std::string_view();
}

std::optional<ErrorReply> QueryString::conflict(
    std::initializer_list<std::string_view> names) const {
    if (std::ranges::count_if(names, [this](std::string_view name) { return has(name); }) < 2)
        return std::nullopt;
    auto sorted = parameters_;
    std::ranges::stable_sort(sorted, {},
                             [](const auto& entry) -> const std::string& { return entry.first; });
    std::string query;
    for (const auto& [name, value] : sorted) {
        if (name != "token")
            query += (query.empty() ? "" : "&") + encode_form(name) + '=' + encode_form(value);
    }
    return ErrorReply{400, "Conflicting flags: " + query};
}

Result<ReadParameters, ErrorReply> parse_read_parameters(const Call& call,
                                                         const QueryString& params) {
    ReadParameters read_params{.is_stale = params.has("stale"), .wait = wait_default};
    bool is_bounded = false;
    if (const auto text = params.value("max_stale"); !text.empty()) {
        const auto bound = parse_go_duration(text);
        if (!bound) return ErrorReply{400, "Invalid max_stale value " + go_quoted(text)};
        is_bounded = bound->count() > 0;
    }
    if ((read_params.is_stale || is_bounded) && params.has("consistent"))
        return ErrorReply{400, "Cannot specify ?stale with ?consistent, conflicting semantics."};
    // A linearizable read satisfies any bound on staleness.
    if (is_bounded) read_params.is_stale = false;

    if (const auto text = params.value("wait"); !text.empty()) {
        const auto wait = parse_go_duration(text);
        if (!wait) return ErrorReply{400, "Invalid wait time"};
        if (wait->count() > 0)
            read_params.wait = std::chrono::ceil<std::chrono::milliseconds>(*wait);
    }
    read_params.wait = std::min(read_params.wait, call.services.options.wait_max);
    if (const auto text = params.value("index"); !text.empty()) {
        const auto index = parse_go_number(text);
        if (!index) return ErrorReply{400, "Invalid index"};
        read_params.index = *index;
    }
    return read_params;
}

std::optional<ErrorReply> check_datacenter(const Call& call) {
    const QueryString params(call.request.query());
    const auto requested = params.value("dc");
    if (requested.empty() || requested == call.services.options.consul.datacenter)
        return std::nullopt;
    return ErrorReply{500, "No path to datacenter"};
}

std::optional<ErrorReply> check_body_size(const Call& call, std::string_view consul_option) {
    const std::size_t size = call.request.body.size();
    if (size <= body_bytes_max) return std::nullopt;
    return ErrorReply{413, "Request body(" + std::to_string(size) +
                               " bytes) too large, max size: " + std::to_string(body_bytes_max) +
                               " bytes. See https://www.consul.io/docs/agent/options.html#" +
                               std::string(consul_option) + '.'};
}

void normalise_headers(Request& request) {
    std::string token(QueryString(request.query()).value("token"));
    const auto* field = request.header("x-consul-token");
    if (token.empty() && field != nullptr) token = *field;
    std::erase_if(request.headers, [&](const Header& header) {
        // Another scheme belongs to a proxy and is not a token.
        if (header.name == "authorization")
            return !token.empty() || !lower(header.value).starts_with("bearer ");
        return among(ignored_fields, header.name);
    });
    if (!token.empty()) request.headers.push_back({"authorization", "Bearer " + token});
}

std::string redact_token(std::string_view target) {
    std::string redacted(target.substr(0, target.find('?')));
    std::string_view query = target.substr(std::min(redacted.size() + 1, target.size()));
    for (char before = '?'; !query.empty(); before = '&') {
        const auto part = query.substr(0, query.find_first_of("&;"));
        const bool is_token = decode_form(take_parameter(query).first) == "token";
        redacted.append(1, before).append(is_token ? "token=hidden" : part);
    }
    return redacted;
}

}  // namespace gavel::api::consul
