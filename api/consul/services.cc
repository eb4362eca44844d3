// This file implements /v1/agent/service and /v1/agent/check.
#include "api/access/request_slots.h"
#include "api/consul/agent.h"
#include "api/consul/blocking.h"
#include "api/consul/go_json.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/consul/registrant.h"
#include "api/consul/registration_body.h"
#include "api/consul/request.h"
#include "api/consul/responses.h"
#include "api/resources/resources.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

void send_registration_result(const CallPtr& call, std::optional<Agent::Refusal> refusal,
                              std::string_view service_id) {
    if (!refusal) return call->respond({});
    const statemachine::Rights& rights = *call->auth.principal.rights;
    switch (*refusal) {
        case Agent::Refusal::identity_limit:
            return deny_request(
                call, identity_limit_error(rights.identity().name, rights.allowance().registrations,
                                           "Consul registrations", "registrations"));
        case Agent::Refusal::member_limit:
            return send_error(call,
                              {500, "a member can store at most 256 services and 256 checks"});
        case Agent::Refusal::no_such_service:
            return send_error(call,
                              {500, "ServiceID " + go_quoted(service_id) + " does not exist"});
    }
}

void write_service(JsonWriter& json, const std::string& id, const Agent::Service& service) {
    json.key(id).open('{').text("ID", id).text("Service", service.name).texts("Tags", service.tags);
    json.key("Meta").open('{');
    for (const auto& [name, value] : service.meta) json.text(name, value);
    json.close('}').number("Port", service.endpoint.port).text("Address", service.endpoint.address);
    if (!service.tagged_endpoints.empty()) {
        json.key("TaggedAddresses").open('{');
        for (const auto& [tag, endpoint] : service.tagged_endpoints) {
            json.key(tag).open('{').text("Address", endpoint.address);
            json.number("Port", endpoint.port).close('}');
        }
        json.close('}');
    }
    json.key("Weights")
        .open('{')
        .number("Passing", service.passing_weight)
        .number("Warning", service.warning_weight)
        .close('}')
        .flag("EnableTagOverride", service.overrides_tags)
        .close('}');
}

void write_check(JsonWriter& json, const std::string& id, const Agent::ListedCheck& listed,
                 const std::string& node) {
    const auto& [check, service] = listed;
    json.key(id).open('{').text("Node", node).text("CheckID", id).text("Name", check.name);
    json.text("Status", check.status).text("Notes", check.notes).text("Output", check.output);
    json.text("ServiceID", check.service).text("ServiceName", service.name);
    json.texts("ServiceTags", service.tags).text("Type", check.type).raw("Definition", "{}");
    json.number("CreateIndex", 0).number("ModifyIndex", 0).close('}');
}

using WriteRegistrations = void (*)(JsonWriter& json, const Agent& agent,
                                    const Agent::Registrant& caller, const std::string& node);

void serve_agent_list(const CallPtr& call, WriteRegistrations write) {
    const Agent::Registrant caller = prepare_registrant(*call);
    const bool may_list =
        call->auth.principal.rights->allows({.kind = statemachine::Permission::Kind::sessions});
    const bool is_partial = call->auth.is_enforced && !caller.is_operator;
    look_at_status(call, [=](const CallPtr& ready, const core::Status& status) {
        // The size estimate is doubled because each check also lists its service.
        const std::size_t bytes =
            ready->services.agent.count_visible_to(caller) * 2 * Agent::entry_bytes_max;
        const auto responder = make_responder(bytes, [=, node = status.name](const Call& current) {
            JsonWriter json;
            json.open('{');
            if (may_list) write(json, current.services.agent, caller, node);
            return mark_filtered_if(is_partial, go_json_response(current, json.close('}').take()));
        });
        responder(ready, {[ready](Response response) { ready->respond(std::move(response)); }});
    });
}

void report_check(const CallPtr& call, std::string status, std::string_view output) {
    if (!valid_utf8(output)) return send_error(call, {400, "the note is not valid UTF-8"});
    constexpr std::size_t output_bytes_max = 1'024;
    output = output.substr(0, output_bytes_max);
    while (!valid_utf8(output)) output.remove_suffix(1);
    if (call->services.agent.report(prepare_registrant(*call), call->name, std::move(status),
                                    std::string(output), std::chrono::steady_clock::now()))
        return call->respond({});
    send_error(call, {500, "CheckID " + go_quoted(call->name) + " does not have associated TTL"});
}

}  // namespace

void show_services(const CallPtr& call) {
    serve_agent_list(call, [](JsonWriter& json, const Agent& agent, const Agent::Registrant& caller,
                              const std::string&) {
        for (const auto& [id, service] : agent.services(caller)) write_service(json, id, service);
    });
}

void show_checks(const CallPtr& call) {
    serve_agent_list(call, [](JsonWriter& json, const Agent& agent, const Agent::Registrant& caller,
                              const std::string& node) {
        for (const auto& [id, check] : agent.checks(caller, std::chrono::steady_clock::now()))
            write_check(json, id, check, node);
    });
}

void register_service(const CallPtr& call) {
    const auto body = parse_service_registration(call->request.body);
    if (!body) return send_error(call, body.error());
    const QueryString params(call->request.query());
    const bool replaces =
        params.has("replace-existing-checks") && params.value("replace-existing-checks") != "false";
    const auto refusal =
        call->services.agent.add(prepare_registrant(*call), body->id, body->service, body->checks,
                                 replaces, std::chrono::steady_clock::now());
    send_registration_result(call, refusal, body->id);
}

void deregister_service(const CallPtr& call) {
    call->services.agent.remove_service(prepare_registrant(*call), call->name);
    call->respond({});
}

void register_check(const CallPtr& call) {
    const auto body = parse_check_registration(call->request.body);
    if (!body) return send_error(call, body.error());
    const auto refusal = call->services.agent.add(prepare_registrant(*call), body->id, body->check,
                                                  std::chrono::steady_clock::now());
    send_registration_result(call, refusal, body->check.service);
}

void deregister_check(const CallPtr& call) {
    call->services.agent.remove_check(prepare_registrant(*call), call->name);
    call->respond({});
}

void pass_check(const CallPtr& call) {
    report_check(call, "passing", QueryString(call->request.query()).value("note"));
}

void warn_check(const CallPtr& call) {
    report_check(call, "warning", QueryString(call->request.query()).value("note"));
}

void fail_check(const CallPtr& call) {
    report_check(call, "critical", QueryString(call->request.query()).value("note"));
}

void update_check(const CallPtr& call) {
    GoObject body(call->request.body, "struct", "");
    const std::string status = body.text("Status").value_or("");
    const std::string output = body.text("Output").value_or("");
    if (body.error()) return send_error(call, {400, "Request decode failed: " + *body.error()});
    if (!is_check_status(status))
        return send_error(call, {400, "Invalid check status: '" + status + "'"});
    report_check(call, status, output);
}

}  // namespace gavel::api::consul
