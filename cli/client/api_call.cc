#include "cli/client/api_call.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/hex.h"
#include "base/utf8.h"
#include "cli/command_failure.h"
#include "cli/common/json.h"

namespace gavel::cli {

Result<nlohmann::json, Failure> call_json(Client& client, const Call& call) {
    auto answer = client.call(call);
    if (!answer) return answer.error();
    auto document = parse_json(answer->body);
    if (document.is_discarded()) return not_json_failure(*answer);
    return Result<nlohmann::json, Failure>(boost::system::in_place_value, std::move(document));
}

Failure not_json_failure(const HttpResponse& response) {
    return {.status = response.status,
            .code = "bad-answer",
            .detail = "the response is not JSON; check that the endpoint is a Gavel server",
            .request_id = std::string(response.header("x-request-id"))};
}

void check_utf8(const nlohmann::json& body) {
    if (body.is_structured()) {
        for (const auto& item : body.items()) {
            check_utf8(item.key());
            check_utf8(item.value());
        }
    } else if (body.is_string() && !valid_utf8(body.get<std::string>())) {
        throw CommandFailure("bad-text: '" + body.get<std::string>() + "' is not valid UTF-8",
                             exit_invalid);
    }
}

Call create_session_call(const nlohmann::json& body) {
    return {.method = "POST",
            .target = "/v1/sessions",
            .body = body.dump(),
            .needs_key = true,
            .outlasts_no_leader = true};
}

Call end_session_call(const std::string& session) {
    return {.method = "DELETE",
            .target = "/v1/sessions/" + percent_encode(session),
            .outlasts_no_leader = true};
}

Call release_lock_call(const std::string& lock, const std::string& session) {
    return {.method = "DELETE",
            .target = "/v1/locks/" + percent_encode(lock) + "?session=" + percent_encode(session),
            .outlasts_no_leader = true};
}

}  // namespace gavel::cli
