#pragma once

#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "api/call.h"
#include "api/problem.h"
#include "base/result.h"

// This file parses the requests of Consul's API, and builds its responses.
namespace gavel::api::consul {

// An error of Consul's API. Its response body is the plain text.
struct ErrorReply {
    unsigned status{};
    std::string text{};
};

inline constexpr std::size_t body_bytes_max = 512U << 10U;

// The query parameters. As in Consul, a flag is set regardless of its value, and unknown names are
// ignored.
class QueryString {
public:
    explicit QueryString(std::string_view query);

    // This is false if a parameter could not be decoded. That parameter may have been a condition.
    bool is_valid() const { return is_valid_; }
    bool has(std::string_view name) const { return parameters_.contains(name); }
    // Returns the first value, or an empty view.
    std::string_view value(std::string_view name) const;

    // Returns an error if more than one of these parameters is given.
    std::optional<ErrorReply> conflict(std::initializer_list<std::string_view> names) const;

private:
    std::multimap<std::string, std::string, std::less<>> parameters_;
    bool is_valid_ = true;
};

struct ReadParameters {
    bool is_stale{};
    statemachine::Revision index{};  // The read does not block if this is 0.
    std::chrono::milliseconds wait{};
};
Result<ReadParameters, ErrorReply> parse_read_parameters(const Call& call,
                                                         const QueryString& params);

std::optional<ErrorReply> check_datacenter(const Call& call);
std::optional<ErrorReply> check_body_size(const Call& call, std::string_view consul_option);

// These headers mean nothing in Consul's API, so a client may repeat them. Terraform's provider
// sends two Content-Type headers with each write.
inline constexpr std::array<std::string_view, 2> ignored_fields{"content-type", "idempotency-key"};

// Moves the token to the Authorization header, and drops the headers that only Gavel's own API
// uses.
void normalise_headers(Request& request);
// Returns the target with its token hidden, for use in logs.
std::string redact_token(std::string_view target);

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
