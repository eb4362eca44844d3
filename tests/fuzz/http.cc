// These targets cover the HTTP request parser and the whole API.

#include <gtest/gtest.h>

#include <optional>

#include "api/consul/entries.h"
#include "api/server/door.h"
#include "api/server/request_parser.h"
#include "base/utf8.h"
#include "tests/fuzz/target.h"
#include "tests/unit/api/desk.h"
#include "tests/unit/statemachine/chance.h"

namespace gavel::fuzz {
namespace {

using namespace std::chrono_literals;
using api::RequestParser;

// Returns nothing if the request is rejected or incomplete.
std::optional<api::Request> request_in(const std::vector<std::string_view>& pieces) {
    const api::ServerOptions options;
    RequestParser parser(options.header_bytes_max, options.body_bytes_max);
    std::string held;
    for (const std::string_view piece : pieces) {
        held += piece;
        held.erase(0, parser.feed(held));
        if (parser.state() != RequestParser::State::needs_more) break;
        demand(held.size() <= options.header_bytes_max, "no more than a header is held back");
    }
    demand(parser.body_bytes() <= options.body_bytes_max, "a body keeps to its limit");
    if (parser.state() != RequestParser::State::complete) return std::nullopt;
    return parser.take();
}

std::string summary_of(const api::Request& request) {
    std::string text = std::string(to_string(request.method)) + ' ' + request.target;
    text += request.keep_alive ? " kept\n" : " closed\n";
    for (const auto& [name, value] : request.headers)
        text.append(name).append(": ") += value + '\n';
    return text + '\n' + request.body;
}

void read_request(std::string_view input) {
    const auto whole = request_in({input});
    const auto pieced = request_in(in_pieces(input));
    demand(whole.has_value() == pieced.has_value(), "a request is taken however it is cut");
    if (!whole || !pieced) return;
    demand(summary_of(*whole) == summary_of(*pieced), "a request is the same however it is cut");
    for (const auto& field : whole->headers) {
        demand(field.value.find_first_of("\r\n") == std::string::npos, "a field is one line");
    }
    if (const auto problem = api::refuse(*whole, {.checks_host = true})) {
        demand(valid_utf8(problem->detail), "a refusal is a text");
    }
}

Inputs some_messages() {
    return {"GET /v1/config/a?wait=1s HTTP/1.1\r\nHost: localhost\r\nIf-None-Match: \"3\"\r\n\r\n",
            "GET http://127.0.0.1:7400/livez HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
            ("PUT /v1/config/a HTTP/1.1\r\nHost: [::1]:7400\r\nOrigin: http://[::1]:7400\r\n"
             "Expect: 100-continue\r\nContent-Length: 3\r\n\r\nabc"),
            ("POST /v1/sessions HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
             "1;a=\"b\"\r\n{\r\n1\r\n}\r\n0\r\nGavel-Author: late\r\n\r\n"),
            "OPTIONS * HTTP/1.2\r\nHost: localhost\r\n\r\n"};
}

Inputs extreme_messages() {
    const std::string put = "PUT /v1/config/a HTTP/1.1\r\nHost: localhost\r\n";
    const std::string chunked = put + "Transfer-Encoding: chunked\r\n\r\n";
    return {"GET /" + std::string(mib, 'a'),
            put + numbered("Gavel-", ":\r\n", 1'200) + "\r\n",
            put + numbered("Gavel-", ":\r\n", 100'000) + "\r\n",
            put + "Content-Length: 18446744073709551615\r\n\r\n" + std::string(mib, 'a'),
            chunked + repeated("1\r\na\r\n", mib / 4) + "0\r\n\r\n",
            chunked + "1;" + std::string(mib, 'a'),
            chunked + "0\r\n" + repeated("a: b\r\n", mib / 8)};
}

// The input has "METHOD TARGET", header fields, an empty line and the body. This adds
// Content-Length, because the fuzzer would seldom get it right.
std::string message_of(std::string_view written) {
    std::string_view head = take_until(written, "\n\n");
    std::string message = std::string(take_until(head, "\n")) + " HTTP/1.1\r\nHost: localhost\r\n";
    while (!head.empty()) message.append(take_until(head, "\n")) += "\r\n";
    message += "Content-Length: " + std::to_string(written.size()) + "\r\n\r\n";
    return message.append(written);
}

// The Desk checks each response against docs/openapi.yaml, and each command against the codec.
void send_requests(std::string_view input, bool speaks_consul) {
    GTEST_FLAG_SET(break_on_failure, true);
    api::testing::Desk desk({},
                            input.starts_with('\n') ? statemachine::tight : statemachine::Limits{});
    std::vector<std::shared_ptr<api::testing::FakeCall>> calls;
    if (input.starts_with('\n')) input.remove_prefix(1);
    desk.speaks_consul = speaks_consul;
    desk.gateway.refuses_what_the_level_lacks = true;
    if (speaks_consul) desk.gateway.raise_level();
    while (!input.empty() && calls.size() < 64) {
        const auto request = request_in({message_of(take_until(input, "\n--\n"))});
        if (!request || api::refuse(*request, {.checks_host = true})) continue;
        calls.push_back(
            desk.ask(request->method, request->target, request->body, request->headers));
        desk.pass(100ms);
    }
    desk.gateway.end_waits();
    desk.pass(1h);
    for (const auto& call : calls) {
        demand(call->answer && call->answers_too_many == 0, "a request is answered once");
    }
    desk.gateway.read(
        {}, [](const statemachine::Machine* state, const auto&) { state->check_invariants(); });
}

std::string sequence_of(std::initializer_list<std::string_view> requests) {
    std::string text;
    for (const std::string_view request : requests) text.append(request) += "\n--\n";
    return text;
}

Inputs some_sequences() {
    constexpr std::string_view session = "POST /v1/sessions\n\n{\"ttl\":\"15s\",\"name\":\"n\"}";
    constexpr std::string_view put =
        "PUT /v1/config/a/b\nContent-Type: application/json\nGavel-Reason: why\n\n{\"n\":[1,2.5]}";
    const Inputs sequences{
        sequence_of({put, "PUT /v1/config/a/b\nIf-Match: \"1\"\nIdempotency-Key: k\n\n{}",
                     "GET /v1/config/a/b?revision=1", "GET /v1/config?prefix=a/&limit=1",
                     "GET /v1/history?key=a/b&from=1&to=2", "GET /v1/history?key=a/b&limit=1",
                     "POST /v1/rollback?dry_run=true\n\n{\"prefix\":\"a/\",\"to_revision\":1}",
                     "DELETE /v1/config/a?recursive=true", "GET /v1/log?prefix=a/&since=1h&limit=1",
                     "GET /v1/diff?prefix=a/&from=1&limit=1", "GET /v1/deleted?prefix=a/",
                     "GET /v1/revision?at=2023-11-14T22:13:20Z&key=a/b"}),
        sequence_of({session, session, "PUT /v1/locks/l\n\n{\"session\":\"s1\"}",
                     "PUT /v1/locks/l?wait=5s\n\n{\"session\":\"s2\",\"mode\":\"shared\"}",
                     "PUT /v1/config/e?session=s1\nGavel-Lock: l;token=3\n\nv",
                     "GET /v1/locks?prefix=l", "DELETE /v1/locks/l?session=s1",
                     "POST /v1/sessions/s2/keepalive", "GET /v1/sessions",
                     "DELETE /v1/locks/l?force=true", "DELETE /v1/sessions/s1"}),
        sequence_of(
            {session, "PUT /v1/locks/l\nIf-Cluster: c1a2b3c4\n\n{\"session\":\"s1\"}",
             "PUT /v1/config/e\nContent-Type: application/json\nKeep-Type: true\n\n1",
             ("POST /v1/transactions\nKeep-Type: true, false\n\n"
              R"({"then":[{"put":{"key":"e","value":"x"}},{"put":{"key":"f","value":1}}]})"),
             "PUT /v1/config/e\nGavel-Lock: l;token=2\nIf-Locks-Held: 1\n\nv",
             "GET /v1/watch?prefix=&wait=1s\nKnown-Endpoints: 0",
             "DELETE /v1/sessions/s1?force=true&ask_first=false&reason=why",
             "DELETE /v1/lock-pause"}),
        sequence_of(
            {"POST /v1/locks\n\n{\"wait\":\"1s\",\"locks\":[{\"name\":\"a\"},{\"name\":\"b\","
             "\"mode\":\"shared\",\"limit\":2}],\"ttl\":\"5s\",\"metadata\":{\"a\":1}}",
             "GET /v1/locks/a", "GET /v1/sessions/s1"}),
        sequence_of({put,
                     "POST /v1/transactions\n\n{\"if\":[{\"key\":\"a/b\",\"version\":1}],"
                     "\"then\":[{\"put\":{\"key\":\"c\",\"value\":\"v\"}},{\"get\":{\"key\":"
                     "\"a/b\"}}],\"else\":[{\"delete\":{\"key\":\"a\",\"recursive\":true}}]}"}),
        sequence_of({"PUT /v1/schemas/a/\n\n{\"required\":[\"n\"]}",
                     "PUT /v1/quotas/a/\n\n{\"keys\":1,\"bytes\":100}", put, "GET /v1/quotas",
                     "GET /v1/schemas", "DELETE /v1/schemas/a/", "DELETE /v1/quotas/a/"}),
        sequence_of({"GET /v1/watch?prefix=a/&snapshot=true", put,
                     "GET /v1/watch?key=a/b&since=0&wait=1s",
                     "GET /v1/watch?locks=l\nLast-Event-ID: 1.c1a2b3c4",
                     "GET /v1/config/a/b?wait=1s\nIf-None-Match: \"1\""}),
        sequence_of({"POST /v1/members\n\n{\"name\":\"n3\",\"peer_address\":\"h:7502\"}",
                     "GET /v1/members", "DELETE /v1/members/2?force=true", "GET /v1/status",
                     "HEAD /metrics", "OPTIONS /readyz"})};
    Inputs both = sequences;
    for (const std::string& sequence : sequences) both.push_back('\n' + sequence);
    return both;
}

Inputs extreme_sequences() {
    const std::string json_put = "PUT /v1/config/a\nContent-Type: application/json\n\n";
    return {"POST /v1/sessions\n\n{" + numbered("\"", "\":0,", 90'000) + "\"\":0}",
            "POST /v1/sessions\n\n{\"metadata\":" + std::string(mib - 100, '['),
            "POST /v1/transactions\n\n{\"then\":[" + repeated("{},", 300'000) + "{}]}",
            "POST /v1/locks\n\n{\"locks\":[" + numbered("{\"name\":\"", "\"},", 50'000) + "{}]}",
            "GET /v1/watch?" + numbered("key=", "&", 1'500),
            json_put + '[' + repeated("0,", 60'000) + "0]\n--\n" + json_put + '[' +
                repeated("1,", 60'000) + "1]\n--\nGET /v1/history?key=a&from=1"};
}

Inputs consul_sequences() {
    const std::string id = api::consul::uuid_of(2);
    const Inputs sequences{
        sequence_of({("PUT /v1/session/create\n\n"
                      R"({"ttl":"10.5s","LockDelay":1e3,"Checks":[],"Behavior":"delete"})"),
                     "PUT /v1/kv/a%2Fb?flags=7&acquire=" + id + "\n\nv",
                     "PUT /v1/session/renew/" + id, "GET /v1/kv/a?keys&separator=/&pretty",
                     "PUT /v1/session/destroy/" + id, "GET /v1/session/list?stale",
                     "DELETE /v1/kv/a?recurse"}),
        sequence_of(
            {("PUT /v1/txn\n\n"
              R"([{"KV":{"Verb":"cas","Key":"a//","Value":"AA==","Index":0}},{"KV":{"Verb":"get-tree","Key":"a"}}])"),
             "GET /v1/kv/a/../b?token=t", "GET /v1/kv/?recurse&wait=1m3s",
             "DELETE /v1/kv/a?cas=2"}),
        sequence_of({("PUT /v1/agent/service/register\n\n"
                      R"({"Name":"w","Port":80,"Meta":{"a":"b"},"Check":{"TTL":"1s"}})"),
                     "PUT /v1/agent/check/pass/service:w", "GET /v1/agent/checks",
                     "GET /v1/agent/self", "GET /v1/health/node/n1"})};
    Inputs both = sequences;
    for (const std::string& sequence : sequences) both.push_back('\n' + sequence);
    return both;
}

Inputs extreme_consul_sequences() {
    return {"PUT /v1/session/create\n\n{" + numbered("\"", "\":0,", 40'000) + "\"\":0}",
            "PUT /v1/txn\n\n" + std::string(mib / 2, '['),
            "PUT /v1/txn\n\n[" + repeated("{},", 170'000) + "{}]",
            "GET /v1/kv/" + repeated("../", 5'000) + '?' + numbered("a", "&", 100)};
}

}  // namespace

Target http_request_target() {
    return {"http-request", read_request, some_messages, extreme_messages};
}
Target api_target() {
    return {"api", [](std::string_view input) { send_requests(input, false); }, some_sequences,
            extreme_sequences};
}
Target consul_target() {
    return {"consul", [](std::string_view input) { send_requests(input, true); }, consul_sequences,
            extreme_consul_sequences};
}

}  // namespace gavel::fuzz
