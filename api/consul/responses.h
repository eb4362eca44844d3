#pragma once

#include <string>
#include <string_view>

#include "api/call.h"
#include "api/consul/error_reply.h"
#include "api/problem.h"

// These functions build responses in the format of Consul's API.
namespace gavel::api::consul {

Response text_response(const ErrorReply& error);
void send_error(const CallPtr& call, const ErrorReply& error);

// `json` must contain no whitespace between tokens.
Response go_json_response(const Call& call, std::string_view json, unsigned status = 200);

// Translates an error from the code that both APIs share.
Response problem_to_response(const Problem& problem);

struct LeaderContact {
    bool knows_leader = true;
    std::uint64_t last_contact_ms{};
};
// Only a stale read can succeed without a leader.
LeaderContact leader_contact(const Call& call, bool is_stale);
Response with_contact(Response response, const LeaderContact& contact);
Response with_index(Response response, statemachine::Revision index, const LeaderContact& contact);

// Marks a response as filtered if the caller's rights cover only part of the request.
Response mark_filtered_if(bool is_partial, Response response);

}  // namespace gavel::api::consul
