// This file implements /v1/agent/service and /v1/agent/check.

#include <algorithm>
#include <string>
#include <string_view>

#include "api/access/limits.h"
#include "api/consul/agent.h"
#include "api/consul/blocking.h"
#include "api/consul/go_formats.h"
#include "api/consul/handlers.h"
#include "api/consul/messages.h"
#include "api/resources/resources.h"
#include "base/address.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

bool is_check_status(std::string_view status) {
    return status == "passing" || status == "warning" || status == "critical";
}

std::string text_field(GoObject& object, std::string_view name) {
    return object.text(name).value_or("");
}

GoObject parse_registration(std::string_view json) {
    const auto quotes = static_cast<std::size_t>(std::ranges::count(json, '"'));
    const bool fits = escaped_size(json) <= Agent::entry_bytes_max + 5 * quotes;
    GoObject body(fits ? json : "{}", "struct", "");
    if (!fits)
        body.fail("a registration must not exceed 8 KiB (each <, > and & counts as 6 bytes)");
    return body;
}

// Accepts a duration, or a number of nanoseconds. An absent field gives 0.
std::chrono::nanoseconds parse_check_duration(GoObject& object, std::string_view name) {
    const JsonField* field = object.find(name);
    if (field == nullptr || field->raw == "\"\"") return {};
    const bool is_text = field->kind == JsonField::Kind::text;
    const auto duration = parse_go_duration(is_text ? field->text : std::string(field->raw) + "ns");
    if (duration) return *duration;
    object.fail(duration.error().why);
    return {};
}

// The check's type is empty if no field says how to run it.
Agent::Check parse_check(GoObject& object) {
    Agent::Check check{.name = text_field(object, "Name"),
                       .status = object.text("Status").value_or("critical"),
                       .notes = text_field(object, "Notes")};
    if (check.status.empty()) check.status = "critical";
    if (!is_check_status(check.status)) object.fail("Status must be passing, warning or critical");
    for (const char* name : {"Interval", "Timeout", "DeregisterCriticalServiceAfter",
                             "deregister_critical_service_after"})
        parse_check_duration(object, name);
    check.ttl = parse_check_duration(object, "TTL");
    if (check.ttl.count() > 0) check.type = "ttl";
    for (const char* type : {"h2ping", "udp", "grpc", "tcp", "http", "script"}) {
        const JsonField* field = object.find(type);
        if (field != nullptr && field->raw != "\"\"") check.type = type;
    }
    if (!object.list("Args", JsonField::Kind::text, "string").empty()) check.type = "script";
    if (!(text_field(object, "AliasService") + text_field(object, "AliasNode")).empty())
        check.type = "alias";
    return check;
}

Agent::Checks parse_service_checks(GoObject& body, const std::string& id, const std::string& name) {
    std::vector<std::string_view> texts;
    if (const auto element = body.object("Check"); !element.empty()) texts.push_back(element);
    for (const JsonField& element :
         body.list("Checks", JsonField::Kind::object, "structs.CheckType"))
        texts.push_back(element.raw);
    // Consul skips empty checks when it numbers them.
    std::erase_if(texts, [](std::string_view text) {
        GoObject object(text, "structs.CheckType", "Check");
        return parse_check(object).type.empty() && !object.error();
    });
    constexpr std::size_t checks_max = 16;  // Each check stores the service's ID and name.
    if (texts.size() > checks_max) body.fail("a service can have at most 16 checks");
    Agent::Checks checks;
    for (std::size_t i = 0; i < std::min(texts.size(), checks_max); ++i) {
        GoObject object(texts[i], "structs.CheckType", "Check");
        Agent::Check check = parse_check(object);
        std::string check_id = text_field(object, "CheckID");
        if (object.error()) body.fail(*object.error());
        if (check.type.empty()) continue;
        if (check_id.empty())
            check_id = "service:" + id + (texts.size() > 1 ? ':' + std::to_string(i + 1) : "");
        if (check.name.empty()) check.name = "Service '" + name + "' check";
        check.service = id;
        checks.insert_or_assign(check_id, std::move(check));
    }
    return checks;
}

Agent::Endpoint parse_service_endpoint(GoObject& object) {
    return {.address = text_field(object, "Address"), .port = object.number("Port")};
}

// Consul adds entries for a numeric service address.
std::map<std::string, Agent::Endpoint> parse_tagged_endpoints(GoObject& body,
                                                              const Agent::Endpoint& main) {
    std::map<std::string, Agent::Endpoint> endpoints;
    const char* name = body.contains("TaggedAddresses") ? "TaggedAddresses" : "tagged_addresses";
    if (const auto fields = parse_json_object(body.object(name))) {
        for (const JsonField& field : *fields) {
            GoObject object(field.raw, "structs.ServiceAddress", "TaggedAddresses");
            endpoints[field.name] = parse_service_endpoint(object);
            if (object.error()) body.fail(*object.error());
        }
    }
    if (is_numeric({main.address})) {
        const std::string family = !main.address.contains(':') ? "_ipv4" : "_ipv6";
        for (const char* network : {"lan", "wan"}) endpoints.try_emplace(network + family, main);
    }
    return endpoints;
}

Agent::Service parse_service(GoObject& body) {
    Agent::Service service{
        .name = text_field(body, "Name"),
        .endpoint = parse_service_endpoint(body),
        .overrides_tags = body.flag("EnableTagOverride") || body.flag("enable_tag_override")};
    service.tagged_endpoints = parse_tagged_endpoints(body, service.endpoint);
    for (const JsonField& tag : body.list("Tags", JsonField::Kind::text, "string"))
        service.tags.push_back(tag.text);
    if (const auto meta = parse_json_object(body.object("Meta"))) {
        for (const JsonField& field : *meta) {
            if (field.kind != JsonField::Kind::text && field.kind != JsonField::Kind::null)
                body.fail("the values of Meta must be strings");
            service.meta[field.name] = field.text;
        }
    }
    if (const auto object = body.object("Weights"); !object.empty()) {
        GoObject weights(object, "structs.Weights", "Weights");
        service.passing_weight = weights.number("Passing");
        service.warning_weight = weights.number("Warning");
        if (weights.error()) body.fail(*weights.error());
    }
    return service;
}

// Returns whether the service is a proxy or a gateway, or asks for a sidecar.
bool uses_service_mesh(GoObject& body) {
    if (!text_field(body, "Kind").empty()) return true;
    const auto json = body.object("Connect");
    if (json.empty()) return false;
    GoObject connect(json, "structs.ServiceConnect", "Connect");
    return connect.flag("Native") || connect.find("SidecarService") != nullptr ||
           connect.find("sidecar_service") != nullptr;
}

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
    GoObject body = parse_registration(call->request.body);
    const Agent::Service service = parse_service(body);
    std::string id = text_field(body, "ID");
    if (id.empty()) id = service.name;
    const Agent::Checks checks = parse_service_checks(body, id, service.name);
    const bool is_in_mesh = uses_service_mesh(body);
    if (body.error()) return send_error(call, {400, "Request decode failed: " + *body.error()});
    if (service.name.empty()) return send_error(call, {400, "Missing service name"});
    if (is_in_mesh) {
        return send_error(call, {400,
                                 "Gavel does not support Consul's service mesh (Connect); register "
                                 "the service without Kind and Connect"});
    }
    const QueryString params(call->request.query());
    const bool replaces =
        params.has("replace-existing-checks") && params.value("replace-existing-checks") != "false";
    const auto refusal = call->services.agent.add(prepare_registrant(*call), id, service, checks,
                                                  replaces, std::chrono::steady_clock::now());
    send_registration_result(call, refusal, id);
}

void deregister_service(const CallPtr& call) {
    call->services.agent.remove_service(prepare_registrant(*call), call->name);
    call->respond({});
}

void register_check(const CallPtr& call) {
    GoObject body = parse_registration(call->request.body);
    Agent::Check check = parse_check(body);
    check.service = body.text("ServiceID").value_or(text_field(body, "service_id"));
    std::string id = text_field(body, "ID");
    if (id.empty()) id = check.name;
    if (body.error()) return send_error(call, {400, "Request decode failed: " + *body.error()});
    if (check.name.empty()) return send_error(call, {400, "Missing check name"});
    if (check.type.empty())
        return send_error(call, {400, "Invalid check: TTL must be > 0 for TTL checks"});
    const auto refusal = call->services.agent.add(prepare_registrant(*call), id, check,
                                                  std::chrono::steady_clock::now());
    send_registration_result(call, refusal, check.service);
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
