#include "cli/client/failure.h"

#include <nlohmann/json.hpp>

#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"

namespace gavel::cli {

namespace {

// Whether it is trouble of one member or of a moment. That a lock is held or a limit reached may
// pass as well, but it is the cluster's answer, which no other member betters.
bool may_pass(const Failure& failure, const nlohmann::json& problem) {
    if (failure.status == 429 && problem.is_object() &&
        string_in(problem, "limit") == "identity_rate")
        return true;
    if (failure.status < 500 && failure.status != 408) return false;
    // No call of ours does harm when it is sent twice (see Call).
    if (failure.code == "outcome-unknown") return true;
    // A proxy in between, or a server that is not Gavel's.
    if (!problem.is_object()) return failure.status >= 502 && failure.status <= 504;
    return flag_in(problem, "retryable");
}

}  // namespace

Failure failure_of(const HttpResponse& response) {
    Failure failure{.status = response.status, .body = response.body};
    const auto problem = parse_json(response.body);
    if (problem.is_object()) {
        failure.code = string_in(problem, "code");
        failure.detail = string_in(problem, "detail");
        if (failure.detail.empty()) failure.detail = string_in(problem, "title");
        failure.request_id = string_in(problem, "request_id");
    }
    if (failure.code == "tls-required" || failure.code == "certificate-required") {
        failure.mismatch = Failure::Mismatch::other;
    }
    failure.retryable = may_pass(failure, problem);
    if (failure.code.empty()) failure.code = "http-" + std::to_string(response.status);
    if (failure.request_id.empty()) failure.request_id = response.header("x-request-id");
    return failure;
}

int distinct_exit_code(const Failure& failure) {
    const std::string& code = failure.code;
    if (failure.leaves_doubt || code == "outcome-unknown") return exit_in_doubt;
    // Another server's 404 must not pass for a missing key.
    if (failure.is_foreign || failure.retryable || code == "unreachable") return exit_unavailable;
    // A member that lacks the route, as an older one may, has not looked for anything.
    if (code == "not-found") return exit_error;
    if (code == "member-not-found") return exit_not_found;
    if (code == "epoch-mismatch") return exit_conflict;
    switch (failure.status) {
        case 401:
        case 403:
            return exit_denied;
        case 404:
            return exit_not_found;
        case 409:
        case 410:
        case 412:
            return exit_conflict;
        case 413:
        case 414:
        case 429:
        case 431:
        case 507:
            return exit_limit;
        case 400:
        case 415:
        case 422:
            return exit_invalid;
        default:
            return exit_error;
    }
}

std::string describe(const Failure& failure) {
    std::string line = failure.code;
    if (!failure.detail.empty()) line += ": " + failure.detail;
    if (!failure.request_id.empty()) line += " (request " + failure.request_id + ")";
    return printable(line);
}

}  // namespace gavel::cli
