// This file implements /v1/agent/service and /v1/agent/check.
#include "api/consul/agent.h"
#include "api/consul/blocking.h"
#include "api/consul/go_json.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/consul/request.h"
#include "api/consul/responses.h"
#include "api/resources/resources.h"
#include "base/address.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

std::string text_field(GoObject& object, std::string_view name) {
    return object.text(name).value_or("");
}

GoObject parse_registration(const Call& call) {
    const auto quotes = static_cast<std::size_t>(std::ranges::count(call.request.body, '"'));
    const bool fits = escaped_size(call.request.body) <= Agent::entry_bytes_max + 5 * quotes;
    GoObject body(fits ? std::string_view(call.request.body) : "{}", "struct", "");
    if (!fits)
        body.fail("a registration must not exceed 8 KiB (each <, > and & counts as 6 bytes)");
    return body;
}

// Returns true if the body was invalid and an error was sent.
bool reject_if_invalid(const CallPtr& call, const GoObject& body) {
    if (body.error()) send_error(call, {400, "Request decode failed: " + *body.error()});
    return body.error().has_value();
}

void send_registration_result(const CallPtr& call, bool was_added) {
    was_added ? call->respond({})
              : send_error(call, {500, "a member can store at most 256 services and 256 checks"});
}

bool is_check_status(std::string_view status) {
    return status == "passing" || status == "warning" || status == "critical";
}

// The check's type is empty if no field says how to run it.
Agent::Check parse_check(GoObject& object) {
    Agent::Check check{.name = text_field(object, "Name"),
                       .status = object.text("Status").value_or("critical"),
                       .notes = text_field(object, "Notes")};
    if (check.status.empty()) check.status = "critical";
    if (!is_check_status(check.status)) object.fail("Status must be passing, warning or critical");
    for (const char* name : {"TTL", "Interval", "Timeout", "DeregisterCriticalServiceAfter",
                             "deregister_critical_service_after"}) {
        const JsonField* field = object.find(name);
        if (field == nullptr || field->text.empty()) continue;
        if (const auto time = parse_go_duration(field->text); !time) object.fail(time.error().why);
    }
    for (const char* type : {"ttl", "grpc", "tcp", "http", "script"}) {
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

Agent::Service parse_service(GoObject& body) {
    Agent::Service service{
        .name = text_field(body, "Name"),
        .port = body.number("Port"),
        .address = text_field(body, "Address"),
        .overrides_tags = body.flag("EnableTagOverride") || body.flag("enable_tag_override")};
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

void write_service(JsonWriter& json, const std::string& id, const Agent::Service& service) {
    json.key(id).open('{').text("ID", id).text("Service", service.name).texts("Tags", service.tags);
    json.key("Meta").open('{');
    for (const auto& [name, value] : service.meta) json.text(name, value);
    json.close('}').number("Port", service.port).text("Address", service.address);
    if (is_numeric({service.address})) {
        const std::string family =
            service.address.find(':') == std::string::npos ? "_ipv4" : "_ipv6";
        json.key("TaggedAddresses").open('{');
        for (const char* network : {"lan", "wan"})
            json.key(network + family)
                .open('{')
                .text("Address", service.address)
                .number("Port", service.port)
                .close('}');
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

// A caller who may register services may also list them.
bool may_list_services(const Call& call) {
    return call.auth.principal.rights &&
           call.auth.principal.rights->allows({.kind = statemachine::Permission::Kind::sessions});
}

// The size estimate is doubled because each check also lists its service.
void serve_agent_list(const CallPtr& call, Response (*render)(const Call&, const core::Status&)) {
    look_at_status(call, [render](const CallPtr& ready, const core::Status& status) {
        const std::size_t bytes = ready->services.agent.size() * 2 * Agent::entry_bytes_max;
        const auto responder = make_responder(
            bytes, [render, status](const Call& current) { return render(current, status); });
        responder(ready, {[ready](Response response) { ready->respond(std::move(response)); }});
    });
}

void report_check(const CallPtr& call, std::string status, std::string_view output) {
    if (!valid_utf8(output)) return send_error(call, {400, "the note is not valid UTF-8"});
    constexpr std::size_t output_bytes_max = 1'024;
    output = output.substr(0, output_bytes_max);
    while (!valid_utf8(output)) output.remove_suffix(1);
    if (call->services.agent.report(call->name, std::move(status), std::string(output)))
        return call->respond({});
    send_error(call, {500, "CheckID " + go_quoted(call->name) + " does not have associated TTL"});
}

}  // namespace

void show_services(const CallPtr& call) {
    serve_agent_list(call, [](const Call& current, const core::Status&) {
        JsonWriter json;
        json.open('{');
        if (may_list_services(current)) {
            for (const auto& [id, service] : current.services.agent.services())
                write_service(json, id, service);
        }
        return mark_filtered_if(!may_list_services(current),
                                go_json_response(current, json.close('}').take()));
    });
}

void show_checks(const CallPtr& call) {
    serve_agent_list(call, [](const Call& current, const core::Status& status) {
        auto services = current.services.agent.services();
        JsonWriter json;
        json.open('{');
        for (const auto& [id, check] :
             may_list_services(current) ? current.services.agent.checks() : Agent::Checks()) {
            const Agent::Service& service = services[check.service];
            json.key(id)
                .open('{')
                .text("Node", status.name)
                .text("CheckID", id)
                .text("Name", check.name);
            json.text("Status", check.status)
                .text("Notes", check.notes)
                .text("Output", check.output);
            json.text("ServiceID", check.service)
                .text("ServiceName", service.name)
                .texts("ServiceTags", service.tags);
            json.text("Type", check.type)
                .raw("Definition", "{}")
                .number("CreateIndex", 0)
                .number("ModifyIndex", 0)
                .close('}');
        }
        return mark_filtered_if(!may_list_services(current),
                                go_json_response(current, json.close('}').take()));
    });
}

void register_service(const CallPtr& call) {
    GoObject body = parse_registration(*call);
    Agent::Service service = parse_service(body);
    std::string id = text_field(body, "ID");
    if (id.empty()) id = service.name;
    const Agent::Checks checks = parse_service_checks(body, id, service.name);
    if (reject_if_invalid(call, body)) return;
    if (service.name.empty()) return send_error(call, {400, "Missing service name"});
    const QueryString params(call->request.query());
    const bool replaces =
        params.has("replace-existing-checks") && params.value("replace-existing-checks") != "false";
    send_registration_result(call,
                             call->services.agent.add(id, std::move(service), checks, replaces));
}

void deregister_service(const CallPtr& call) {
    call->services.agent.remove_service(call->name);
    call->respond({});
}

void register_check(const CallPtr& call) {
    GoObject body = parse_registration(*call);
    Agent::Check check = parse_check(body);
    check.service = body.text("ServiceID").value_or(text_field(body, "service_id"));
    std::string id = text_field(body, "ID");
    if (id.empty()) id = check.name;
    if (reject_if_invalid(call, body)) return;
    if (check.name.empty()) return send_error(call, {400, "Missing check name"});
    if (check.type.empty())
        return send_error(call, {400, "Invalid check: TTL must be > 0 for TTL checks"});
    if (!check.service.empty() && !call->services.agent.services().contains(check.service))
        return send_error(call, {500, "ServiceID " + go_quoted(check.service) + " does not exist"});
    send_registration_result(call, call->services.agent.add(id, std::move(check)));
}

void deregister_check(const CallPtr& call) {
    call->services.agent.remove_check(call->name);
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
    const std::string status = text_field(body, "Status");
    const std::string output = text_field(body, "Output");
    if (reject_if_invalid(call, body)) return;
    if (!is_check_status(status))
        return send_error(call, {400, "Invalid check status: '" + status + "'"});
    report_check(call, status, output);
}

}  // namespace gavel::api::consul
