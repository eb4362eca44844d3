#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/result.h"
#include "cli/client/client.h"
#include "cli/client/failure.h"

namespace gavel::cli {

// The answer's body as JSON; an answer that is not JSON is a failure, too.
Result<nlohmann::json, Failure> call_json(Client& client, const Call& call);

Failure not_json_failure(const HttpResponse& response);

// JSON can hold only UTF-8, and a name whose bytes were replaced would be another name.
void check_utf8(const nlohmann::json& body);

// Calls that several commands make.
Call create_session_call(const nlohmann::json& body);
Call end_session_call(const std::string& session);
Call release_lock_call(const std::string& lock, const std::string& session);

}  // namespace gavel::cli
