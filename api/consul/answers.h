#pragma once

#include <string>
#include <string_view>

#include "api/call.h"
#include "api/problem.h"

// How answers look in Consul's API.
namespace gavel::api::consul {

// An error is its bare text.
struct Refusal {
    unsigned status{};
    std::string text{};
};
Response text_answer(const Refusal& refusal);
void refuse(const CallPtr& call, const Refusal& refusal);

// `json` is compact.
Response json_answer(const Call& call, std::string_view json, unsigned status = 200);

// What the parts that both APIs share have refused.
Response answer_to(const Problem& problem);

struct Contact {
    bool knows_leader = true;
    std::uint64_t silent_ms{};
};
// Only a stale read can be answered without a leader.
Contact contact_of(const Call& call, bool is_stale);
Response with_contact(Response response, const Contact& contact);
Response with_index(Response response, statemachine::Revision index, const Contact& contact);

// The caller's rights do not cover the question.
Response filtered_if(bool is_partial, Response response);

}  // namespace gavel::api::consul
