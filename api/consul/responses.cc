#include "api/consul/responses.h"

#include "api/access/redaction.h"
#include "api/consul/agent.h"
#include "api/consul/go_json.h"
#include "api/consul/request.h"
#include "tls/token.h"

namespace gavel::api::consul {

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
    const unsigned status = problem_kinds()[static_cast<std::size_t>(problem.code)].status;
    const auto with_detail = [&](unsigned code) {
        return text_response({code, std::string(slug(problem.code)) + ": " + problem.detail});
    };
    switch (problem.code) {
        case Code::unauthenticated:
            return text_response({403, "ACL not found"});
        case Code::forbidden:
            return text_response({403, "Permission denied"});
        case Code::no_leader:
        case Code::timed_out:
            return text_response({500, "No cluster leader"});
        case Code::outcome_unknown:
            return text_response({500, "leadership lost while committing log"});
        case Code::unknown_method:
            return text_response({405, "method not allowed"});
        case Code::schema_violation:
            return with_detail(400);
        case Code::body_too_large:
            return text_response({413, "Request body too large, max size: " +
                                           std::to_string(body_bytes_max) + " bytes."});
        default:
            // Clients raise an error for 400, 403 and 500, and try again only after 500. Some take
            // any other status for a result.
            return with_detail(status == 403                                    ? 403
                               : status < 500 && status != 409 && status != 429 ? 400
                                                                                : 500);
    }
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
