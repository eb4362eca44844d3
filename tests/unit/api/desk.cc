#include "tests/unit/api/desk.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "api/access/authorisation.h"
#include "api/consul/messages.h"
#include "tests/unit/api/contract.h"

namespace gavel::api::testing {

FakeCall::~FakeCall() = default;

void FakeCall::respond(Response response) {
    if (answer) ++answers_too_many;
    waiting.reset();
    auth.stream_slot.reset();
    if (speaks_consul) watching.reset();
    hold_to_contract(response, request.method != Method::head);
    if (!response.applied) response.applied = revision;
    answer = std::move(response);
}

void FakeCall::start_stream(Response head, StreamEvents given) {
    hold_to_contract(head, false);
    if (!head.applied) head.applied = revision;
    answer = std::move(head);
    streaming = true;
    events = std::move(given);
}

bool FakeCall::write_stream(std::shared_ptr<const std::string> piece) {
    if (ended || !takes) return false;
    for (const auto& fault : Contract::faults(*piece)) {
        ADD_FAILURE() << request.target << ": " << fault;
    }
    stream += *piece;
    return true;
}

void FakeCall::hold_to_contract(const Response& response, bool with_body) const {
    if (route >= routes().size()) return;
    for (const auto& fault : Contract::faults(routes()[route], response, with_body)) {
        ADD_FAILURE() << to_string(request.method) << ' ' << request.target << ": " << fault;
    }
}

void FakeCall::run_batch(std::vector<Request> given) {
    parts = std::move(given);
    respond({.fields = "Content-Type: application/http\r\n", .body = "HTTP/1.1 ..."});
}

nlohmann::json FakeCall::json() const { return nlohmann::json::parse(answer.value().content()); }

std::string FakeCall::code() const { return json().at("code"); }

std::string FakeCall::field(std::string_view field_name) const {
    return std::string(field_of(answer.value(), field_name));
}

Desk::Desk(ServerOptions given, statemachine::Limits limits,
           std::vector<statemachine::Member> members)
    : options(std::move(given)), gateway(limits, std::move(members)) {
    subscription_ = gateway.subscribe([this](const core::Gateway::Changes& changes) {
        if (hub.attended())
            post([this, changes] { hub.on_changes(*changes, gateway.history_id()); });
    });
}

// The clients go first: a stream holds its call, and its call what the stream is told by.
Desk::~Desk() {
    for (const auto& weak : calls_) {
        if (const auto call = weak.lock()) call->events = {};
    }
}

Timer Desk::after(std::chrono::milliseconds delay, Task task) {
    return timers_.add(now_ + delay, std::move(task));
}

bool Desk::take_one() {
    if (mail_.empty()) return false;
    const auto task = std::move(mail_.front());
    mail_.pop_front();
    task();
    return true;
}

void Desk::take_mail() {
    while (take_one()) {
    }
}

void Desk::pass(std::chrono::milliseconds time) {
    now_ += time;
    timers_.run_due(now_);
    hub.tick(now_);
    take_mail();
}

void Desk::change_access(statemachine::AccessChange change) {
    using statemachine::Caller;
    if (gateway.level() < statemachine::access_level) gateway.raise_level();
    const auto applied =
        gateway.run(statemachine::ChangeAccess{std::move(change)}, {.by = Caller::By::socket});
    EXPECT_TRUE(std::holds_alternative<statemachine::AccessChanged>(applied.outcome));
    take_mail();
}

Header Desk::enrol(const std::string& name, statemachine::Policy policy,
                   statemachine::Allowance allowance) {
    policy.name = name;
    change_access(statemachine::SetPolicy{std::move(policy)});
    change_access(statemachine::SetIdentity{{name, {name}, {}, allowance}});
    const std::string token = tls::make_token();
    const auto proof = tls::digest_token(token).value();
    change_access(statemachine::AddToken{proof.id, std::string(proof.digest_text()), name});
    return {"authorization", "Bearer " + token};
}

std::shared_ptr<FakeCall> Desk::send(Method method, const std::string& target,
                                     const std::string& body, Headers headers) {
    const Services services{gateway, *this,   hub,     metrics, waits,       watches, backups,
                            options, schemas, answers, rate_limiter,  auth_refresh, agent,   large_reads};
    auto call = std::make_shared<FakeCall>(services);
    call->request.method = method;
    call->request.target = target;
    call->request.body = body;
    call->request.headers = std::move(headers);
    call->request_id = "r1";
    call->speaks_consul = speaks_consul;
    if (speaks_consul) consul::normalise_headers(call->request);
    call->revision = gateway.applied();
    calls_.push_back(call);
    authenticate(*call, transport, {}, std::chrono::steady_clock::now());
    dispatch(call);
    return call;
}

std::shared_ptr<FakeCall> Desk::ask(Method method, const std::string& target,
                                    const std::string& body, Headers headers) {
    auto call = send(method, target, body, std::move(headers));
    take_mail();
    return call;
}

std::shared_ptr<FakeCall> Desk::get(const std::string& target, Headers headers) {
    return ask(Method::get, target, "", std::move(headers));
}

std::shared_ptr<FakeCall> Desk::put(const std::string& target, const std::string& body,
                                    Headers headers) {
    return ask(Method::put, target, body, std::move(headers));
}

std::shared_ptr<FakeCall> Desk::post(const std::string& target, const std::string& body,
                                     Headers headers) {
    return ask(Method::post, target, body, std::move(headers));
}

std::shared_ptr<FakeCall> Desk::remove(const std::string& target, Headers headers) {
    return ask(Method::remove, target, "", std::move(headers));
}

}  // namespace gavel::api::testing
