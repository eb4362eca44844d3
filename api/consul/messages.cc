#include "api/consul/messages.h"

#include <algorithm>

#include "api/access/redaction.h"
#include "api/consul/agent.h"
#include "api/consul/go_formats.h"
#include "api/text.h"
#include "base/hex.h"
#include "tls/token.h"

namespace gavel::api::consul {
namespace {

constexpr std::chrono::minutes wait_default{5};

std::string encode_form(std::string_view text) {
    std::string encoded;
    for (const char c : text)
        encoded += c == ' ' ? "+" : c == '/' ? "%2F" : percent_encode({&c, 1});
    return encoded;
}

// Consumes the next parameter of a query, and returns its name and value.
std::pair<std::string_view, std::string_view> take_parameter(std::string_view& query) {
    auto part = query.substr(0, query.find_first_of("&;"));
    query.remove_prefix(std::min(part.size() + 1, query.size()));
    const auto name = take_part(part, '=');
    return {name, part};
}

}  // namespace

QueryString::QueryString(std::string_view query) {
    while (!query.empty()) {
        const auto part = take_parameter(query);
        auto name = decode_query_part(part.first);
        auto value = decode_query_part(part.second);
        is_valid_ = is_valid_ && name && value;
        if (name && value && !name->empty())
            parameters_.emplace(*std::move(name), *std::move(value));
    }
}

std::string_view QueryString::value(std::string_view name) const {
    return has(name) ? std::string_view(parameters_.lower_bound(name)->second) : std::string_view();
}

std::optional<ErrorReply> QueryString::conflict(
    std::initializer_list<std::string_view> names) const {
    if (std::ranges::count_if(names, [this](std::string_view name) { return has(name); }) < 2)
        return std::nullopt;
    std::string query;
    for (const auto& [name, value] : parameters_) {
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
        const bool is_token = decode_query_part(take_parameter(query).first) == "token";
        redacted.append(1, before).append(is_token ? "token=hidden" : part);
    }
    return redacted;
}

Response text_response(const ErrorReply& error) {
    Response response{.status = error.status};
    if (error.text.empty()) return response;
    response.add("Content-Type", "text/plain; charset=utf-8");
    // An error may quote any part of its request.
    response.add("X-Content-Type-Options", "nosniff");
    response.body = tls::redact_secrets(error.text);
    return response;
}

void send_error(const CallPtr& call, const ErrorReply& error) {
    call->respond(text_response(error));
}

Response go_json_response(const Call& call, std::string_view json, unsigned status) {
    return json_response(status,
                         format_like_go(json, QueryString(call.request.query()).has("pretty")));
}

Response problem_to_response(const Problem& problem) {
    using Code = ProblemCode;
    const ProblemKind& code = problem.code;
    if (code == Code::unauthenticated) return text_response({403, "ACL not found"});
    if (code == Code::forbidden) return text_response({403, "Permission denied"});
    if (code == Code::no_leader || code == Code::timed_out)
        return text_response({500, "No cluster leader"});
    if (code == Code::outcome_unknown)
        return text_response({500, "leadership lost while committing log"});
    if (code == Code::unknown_method) return text_response({405, "method not allowed"});
    if (code == Code::body_too_large) {
        return text_response({413, "Request body too large, max size: " +
                                       std::to_string(body_bytes_max) + " bytes."});
    }
    // Clients raise an error for 400, 403 and 500, and try again only after 500. Some take any
    // other status for a result.
    const bool is_final = code.status < 500 && code.status != 409 && code.status != 429;
    const unsigned status = code.status == 403 ? 403 : is_final ? 400 : 500;
    return text_response({status, std::string(code.slug) + ": " + problem.detail});
}

LeaderContact leader_contact(const Call& call, bool is_stale) {
    const bool knows_leader = !is_stale || call.services.gateway.leader() != 0;
    const auto time_without_leader =
        call.services.agent.time_without_leader(knows_leader, std::chrono::steady_clock::now());
    return {knows_leader, static_cast<std::uint64_t>(time_without_leader.count())};
}

Response with_contact(Response response, const LeaderContact& contact) {
    response.add("X-Consul-Knownleader", contact.knows_leader ? "true" : "false");
    response.add("X-Consul-Lastcontact", std::to_string(contact.last_contact_ms));
    return response;
}

Response with_index(Response response, statemachine::Revision index, const LeaderContact& contact) {
    response.add("X-Consul-Index", std::to_string(index));
    return with_contact(std::move(response), contact);
}

Response mark_filtered_if(bool is_partial, Response response) {
    if (is_partial) response.add("X-Consul-Results-Filtered-By-ACLs", "true");
    return mark_partial_if(is_partial, std::move(response));
}

}  // namespace gavel::api::consul
