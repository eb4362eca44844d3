#include "api/consul/answers.h"

#include "api/access/discretion.h"
#include "api/consul/agent.h"
#include "api/consul/go_json.h"
#include "api/consul/wishes.h"
#include "tls/token.h"

namespace gavel::api::consul {

Response text_answer(const Refusal& refusal) {
    Response response{.status = refusal.status};
    if (refusal.text.empty()) return response;
    response.add("Content-Type", "text/plain; charset=utf-8");
    // An error may quote any part of its request.
    response.add("X-Content-Type-Options", "nosniff");
    response.body = tls::without_secrets(refusal.text);
    return response;
}

void refuse(const CallPtr& call, const Refusal& refusal) { call->respond(text_answer(refusal)); }

Response json_answer(const Call& call, std::string_view json, unsigned status) {
    return json_response(status, as_go_writes(json, Wishes(call.request.query()).has("pretty")));
}

Response answer_to(const Problem& problem) {
    using Code = ProblemCode;
    const unsigned status = problem_kinds()[static_cast<std::size_t>(problem.code)].status;
    const auto told = [&](unsigned as) {
        return text_answer({as, std::string(slug(problem.code)) + ": " + problem.detail});
    };
    switch (problem.code) {
        case Code::unauthenticated:
            return text_answer({403, "ACL not found"});
        case Code::forbidden:
            return text_answer({403, "Permission denied"});
        case Code::no_leader:
        case Code::timed_out:
            return text_answer({500, "No cluster leader"});
        case Code::outcome_unknown:
            return text_answer({500, "leadership lost while committing log"});
        case Code::unknown_method:
            return text_answer({405, "method not allowed"});
        case Code::schema_violation:
            return told(400);
        case Code::body_too_large:
            return text_answer({413, "Request body too large, max size: " +
                                         std::to_string(body_bytes_max) + " bytes."});
        default:
            // Clients raise an error for 400, 403 and 500, and try again only after 500. Some take
            // any other status for a result.
            return told(status == 403                                    ? 403
                        : status < 500 && status != 409 && status != 429 ? 400
                                                                         : 500);
    }
}

Contact contact_of(const Call& call, bool is_stale) {
    const bool knows_leader = !is_stale || call.services.gateway.leader() != 0;
    const auto silence =
        call.services.agent.silence(knows_leader, std::chrono::steady_clock::now());
    return {knows_leader, static_cast<std::uint64_t>(silence.count())};
}

Response with_contact(Response response, const Contact& contact) {
    response.add("X-Consul-Knownleader", contact.knows_leader ? "true" : "false");
    response.add("X-Consul-Lastcontact", std::to_string(contact.silent_ms));
    return response;
}

Response with_index(Response response, statemachine::Revision index, const Contact& contact) {
    response.add("X-Consul-Index", std::to_string(index));
    return with_contact(std::move(response), contact);
}

Response filtered_if(bool is_partial, Response response) {
    if (is_partial) response.add("X-Consul-Results-Filtered-By-ACLs", "true");
    return partial_if(is_partial, std::move(response));
}

}  // namespace gavel::api::consul
