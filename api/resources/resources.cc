#include "api/resources/resources.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/consul/messages.h"
#include "api/durations.h"
#include "api/json/json.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/text.h"
#include "base/base64.h"
#include "base/hex.h"

namespace gavel::api {
namespace {

constexpr std::uint64_t page_default = 100;
constexpr std::uint64_t page_max = 1'000;

// What may stand in a query but would end a Link's <…> is encoded.
std::string& append_uri(std::string& link, std::string_view text) {
    for (const char c : text) {
        if (c == '<' || c == '>' || c == '"' || static_cast<unsigned char>(c) > 0x7E) {
            link += percent_encode(std::string_view(&c, 1));
        } else {
            link += c;
        }
    }
    return link;
}

// Behind a name that reads like the cursor of another list: "7 key" of keys, "s7" of sessions, "7"
// of a history. A name of Consul's API that ends like that gets it, too. Other names are cursors as
// they are.
constexpr std::string_view name_mark = "    /";

bool needs_mark(std::string_view name) {
    return parse_number(name.substr(0, name.find(' '))) || parse_session_id(name) ||
           name.ends_with(name_mark);
}

// An error that stops a delete midway must not promise that nothing was done, as a 503 does.
Problem partly_done(const Call& call, Problem problem) {
    const std::string count = std::to_string(call.deleted_so_far);
    const std::string cause(problem.code.slug);
    if (problem.code.status >= 500) {
        problem = {ProblemCode::outcome_unknown};
        problem.safe_to_repeat = call.request.header("idempotency-key") != nullptr;
    }
    problem.detail = "the delete removed " + count + " keys, and then stopped with " + cause;
    problem.members += ",\"deleted\":" + count;
    return problem;
}

}  // namespace

Response problem_response(const Call& call, const Problem& problem) {
    if (call.speaks_consul) return consul::problem_to_response(problem);
    if (call.deleted_so_far != 0) return to_response(partly_done(call, problem), call.request_id);
    const auto* tags = call.request.header("if-match");
    if (problem.code != ProblemCode::precondition_failed || tags == nullptr ||
        !tags->starts_with("W/"))
        return to_response(problem, call.request_id);
    Problem explained = problem;
    explained.detail +=
        "; If-Match contains a weak entity tag, which never matches. Check whether a proxy "
        "compresses responses";
    return to_response(explained, call.request_id);
}

void respond(const CallPtr& call, const Problem& problem) {
    call->respond(problem_response(*call, problem));
}

void respond_to_failure(const CallPtr& call, core::Failure failure) {
    respond(call, to_problem(failure, false));
}

Response denial_response(Call& call, const Problem& problem) {
    if (problem.code != ProblemCode::rights_changed) call.auth.denial_reason = problem.detail;
    return problem_response(call, problem);
}

void deny_request(const CallPtr& call, const Problem& problem) {
    if (call->auth.on_denied) return std::exchange(call->auth.on_denied, {})(problem);
    call->respond(denial_response(*call, problem));
}

bool is_refused_by(const statemachine::Machine& state, const CallPtr& call) {
    auto problem = check_access(state.access(), call->auth);
    if (!problem) return false;
    call->services.mailbox.post(
        [call, problem = *std::move(problem)] { deny_request(call, problem); });
    return true;
}

Problem no_room_for_answer() {
    return {ProblemCode::overloaded, "too many large responses are in progress; nothing was done"};
}

std::size_t bytes_to_tell(const statemachine::Ptr<statemachine::KeyValue>& value) {
    return value == nullptr ? 0 : value->key.size() + value->value.size() + value->reason.size();
}

void answer_in_turn(const CallPtr& call, std::size_t bytes, std::function<Response()> make) {
    if (bytes <= Budget::small_bytes) return call->respond(make());
    using Clock = std::chrono::steady_clock;
    const auto late = Clock::now() + call->services.options.request_timeout / 2;
    call->services.mailbox.in_turn(
        std::min(bytes, page_bytes_max), [call, bytes, late, make = std::move(make)] {
            if (call->is_gone()) return;
            if (Clock::now() >= late || !call->services.answers.has_room_for(bytes)) {
                return respond(call, no_room_for_answer());
            }
            call->respond(make());
        });
}

void answer_write_in_turn(const CallPtr& call, std::size_t bytes, std::function<Response()> make,
                          std::chrono::steady_clock::time_point late) {
    if (bytes <= Budget::small_bytes) return call->respond(make());
    call->services.mailbox.in_turn(bytes, [call, bytes, late, make = std::move(make)] {
        // The response is what writes the audit record, even if the client has disconnected.
        if (call->is_gone() || call->services.answers.has_room_for(bytes))
            return call->respond(make());
        if (std::chrono::steady_clock::now() >= late) {
            const bool has_key = call->request.header("idempotency-key") != nullptr;
            return respond(
                call, to_problem(core::Failure{core::Failure::Kind::outcome_unknown}, has_key));
        }
        const auto timer = std::make_shared<Timer>();  // Its own task keeps it.
        *timer = call->services.mailbox.after(
            std::chrono::milliseconds(50),
            [call, bytes, late, make, timer] { answer_write_in_turn(call, bytes, make, late); });
    });
}

void with_leases(const CallPtr& call, std::vector<statemachine::SessionId> sessions,
                 std::function<void(const core::Leases& leases)> then) {
    if (sessions.empty()) return then({});
    auto done = [call, then = std::move(then)](core::Leases leases) {
        call->services.mailbox.post([then, leases = std::move(leases)] { then(leases); });
    };
    call->services.gateway.leases(std::move(sessions), call->services.options.lease_patience,
                                  std::move(done));
}

void write_expires_in(JsonWriter& json, const core::Leases& leases,
                      statemachine::SessionId session) {
    const auto lease = leases.find(session);
    if (lease != leases.end()) json.text("expires_in", format_duration(lease->second));
}

Problem refusal(const Call& call, const core::Executed& executed) {
    return refusal(call, executed, to_problem(executed.outcome));
}

Problem refusal(const Call& call, const core::Executed& executed, Problem problem) {
    problem = redact(call, executed.outcome, std::move(problem));
    // Without a key a command is executed again only on its way: the client has asked once.
    const bool is_kept = executed.repeated && call.request.header("idempotency-key") != nullptr;
    if (executed.over) {
        problem.detail = "the request succeeded at revision " + std::to_string(executed.revision) +
                         ", but its result is no longer valid: " + problem.detail;
    } else if (is_kept) {
        problem.detail = "the first attempt was rejected: " + problem.detail;
        problem.members += ",\"repeated\":true";
    }
    if (is_kept) problem.detail += "; use a new Idempotency-Key to try again";
    problem.is_kept = is_kept;
    return problem;
}

Response rule_response(const Call& call, const core::Executed& executed, Problem not_found) {
    if (std::holds_alternative<statemachine::RuleNotFound>(executed.outcome)) {
        return problem_response(call, refusal(call, executed, std::move(not_found)));
    }
    if (std::holds_alternative<statemachine::PreconditionFailed>(executed.outcome)) {
        return problem_response(call, refusal(call, executed, nothing_to_replace()));
    }
    if (!std::holds_alternative<statemachine::Done>(executed.outcome)) {
        return problem_response(call, refusal(call, executed));
    }
    JsonWriter json;
    json.open('{').text("prefix", call.name).number("revision", executed.revision).close('}');
    return json_response(200, json.take());
}

Result<core::ReadOptions, Problem> read_options(const Call& call) {
    core::ReadOptions options;
    options.timeout = call.services.options.request_timeout;
    if (call.parameters.empty()) return options;
    RequestReader request(call);
    if (const auto* consistency = call.parameters.find("consistency")) {
        options.stale = *consistency == "stale";
        if (!options.stale && *consistency != "linearizable")
            request.reject("consistency", "must be linearizable or stale");
    }
    options.min_revision = request.number("min_revision").value_or(0);
    return request.result(options);
}

Result<Note, Problem> note_of(const Call& call) {
    const auto* author = call.request.header("gavel-author");
    const auto* reason = call.request.header("gavel-reason");
    if (const auto unfit = author != nullptr ? check_label(*author) : std::nullopt)
        return Problem{ProblemCode::bad_header, "Gavel-Author: " + unfit->why};
    if (const auto unfit = reason != nullptr ? check_label(*reason) : std::nullopt)
        return Problem{ProblemCode::bad_header, "Gavel-Reason: " + unfit->why};
    return Note{author != nullptr ? *author : std::string(),
                reason != nullptr ? *reason : std::string()};
}

Problem foreign_cursor() {
    return bad_parameter("cursor", "must be a cursor from a previous response");
}

Result<Page, Problem> page(const Call& call) {
    RequestReader request(call);
    Page page{request.number("limit").value_or(page_default)};
    if (page.limit == 0 || page.limit > page_max)
        request.reject("limit", "must be from 1 to " + std::to_string(page_max));
    if (request.problem()) return *request.problem();
    if (const auto* cursor = call.parameters.find("cursor")) {
        auto after = decode_cursor(*cursor);
        if (!after) return foreign_cursor();
        page.after = *std::move(after);
    }
    return page;
}

void reach(const CallPtr& call, core::ReadOptions options, statemachine::Revision cursor,
           std::function<void(const CallPtr& call, const core::ReadOptions& options)> then) {
    options.min_revision = std::max(options.min_revision, cursor);
    if (cursor <= call->services.gateway.applied()) return then(call, options);
    // The page before may be of a member that is ahead of this one. None was ever ahead of what a
    // confirmed read sees.
    query(
        call, core::ReadOptions{.timeout = options.timeout},
        [](const statemachine::Machine& state) { return state.revision(); },
        [options, cursor, then = std::move(then)](const CallPtr& back, std::uint64_t newest,
                                                  std::uint64_t) {
            if (newest < cursor) return respond(back, foreign_cursor());
            then(back, options);
        });
}

Result<Page, Problem> page_of_names(const Call& call, std::string_view prefix) {
    auto asked = page(call);
    if (!asked || asked->after.empty()) return asked;
    auto& after = asked->after;
    const bool is_marked = after.ends_with(name_mark);
    if (is_marked) after.resize(after.size() - name_mark.size());
    // The place of a folder has one byte more than its name.
    const std::string_view name(after.data(), after.size() - (after.ends_with("/~") ? 1 : 0));
    if (is_marked != needs_mark(after) || after.empty() || check_consul_key_name(name) ||
        !after.starts_with(prefix)) {
        return foreign_cursor();
    }
    return asked;
}

std::string place_of_name(std::string name) {
    if (needs_mark(name)) name += name_mark;
    return name;
}

Result<PageAt, Problem> page_at(const Call& call, std::string_view prefix) {
    const auto asked = api::page(call);
    if (!asked) return asked.error();
    PageAt page{.limit = asked->limit};
    if (call.parameters.find("cursor") == nullptr) return page;
    std::string_view place = asked->after;
    page.revision = parse_number(take_part(place, ' '));
    page.after = place;
    if (!page.revision || page.after.empty() || check_consul_key_name(page.after) ||
        !page.after.starts_with(prefix)) {
        return foreign_cursor();
    }
    return page;
}

std::string place_at(statemachine::Revision revision, std::string_view after) {
    return std::to_string(revision).append(" ").append(after);
}

Response end_page(JsonWriter& json, const Call& call, std::string_view last) {
    json.close(']');
    if (last.empty()) return json_response(200, json.close('}').take());
    const auto cursor = encode_cursor(last);
    json.text("next_cursor", cursor);
    auto response = json_response(200, json.close('}').take());
    std::string link = "<";
    append_uri(link, call.request.path()) += '?';
    for (std::string_view rest = call.request.query(); !rest.empty();) {
        const auto part = take_part(rest, '&');
        if (percent_decode(part.substr(0, part.find('='))) != "cursor")
            append_uri(link, part).append("&");
    }
    link.append("cursor=").append(cursor).append(">; rel=\"next\"");
    response.add("Link", link);
    return response;
}

}  // namespace gavel::api
