#pragma once

#include <string>
#include <string_view>

#include "api/consul/agent.h"
#include "api/consul/error_reply.h"
#include "base/result.h"

// These functions parse the bodies of /v1/agent/service/register and /v1/agent/check/register.
namespace gavel::api::consul {

struct ServiceRegistration {
    std::string id{};
    Agent::Service service{};
    Agent::Checks checks{};
};
Result<ServiceRegistration, ErrorReply> parse_service_registration(std::string_view json);

struct CheckRegistration {
    std::string id{};
    Agent::Check check{};
};
Result<CheckRegistration, ErrorReply> parse_check_registration(std::string_view json);

bool is_check_status(std::string_view status);

}  // namespace gavel::api::consul
