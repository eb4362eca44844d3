#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/resources/resources.h"
#include "api/server/request_parser.h"

namespace gavel::api {
namespace {

constexpr std::size_t batch_parts_max = 256;

// These describe the client, or come from a proxy that does not look into the body. A part has
// those of its batch, and never its own.
constexpr std::array<std::string_view, 7> fields_of_the_batch{
    "authorization",   "host",       "origin",         "sec-fetch-site",
    "x-forwarded-for", "if-cluster", "known-endpoints"};

Result<std::vector<Request>, Problem> parse_batch(const Call& call) {
    const ServerOptions& options = call.services.options;
    std::vector<Request> parts;
    for (std::string_view rest = call.request.body; !rest.empty();) {
        if (parts.size() == batch_parts_max)
            return Problem{ProblemCode::body_too_large, "a batch must not exceed 256 requests"};
        RequestParser parser(options.header_bytes_max, options.body_bytes_max, fields_of_the_batch);
        rest.remove_prefix(parser.feed(rest));
        if (parser.state() != RequestParser::State::complete) {
            const bool has_failed = parser.state() == RequestParser::State::failed;
            return Problem{ProblemCode::malformed_body,
                           "request " + std::to_string(parts.size()) + " of the batch: " +
                               (has_failed ? parser.problem().detail : "it is incomplete") +
                               "; nothing was done"};
        }
        Request& part = parts.emplace_back(parser.take());
        for (const Header& field : call.request.headers) {
            if (among(fields_of_the_batch, field.name)) part.headers.push_back(field);
        }
    }
    if (parts.empty()) return Problem{ProblemCode::malformed_body, "the batch has no request"};
    return parts;
}

}  // namespace

void run_batch(const CallPtr& call) {
    // The small responses of one batch can add up to several megabytes.
    if (call->services.answers.is_overdrawn()) return respond(call, no_room_for_answer());
    auto parts = parse_batch(*call);
    if (!parts) return respond(call, parts.error());
    call->run_batch(*std::move(parts));
}

}  // namespace gavel::api
