// /v1/agent/service and /v1/agent/check
#include "api/consul/agent.h"
#include "api/consul/blocking.h"
#include "api/consul/go_json.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/consul/wishes.h"
#include "api/resources/resources.h"
#include "base/address.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

std::string text_in(GoObject& object, std::string_view name) {
    return object.text(name).value_or("");
}

GoObject registration_in(const Call& call) {
    const auto quotes = static_cast<std::size_t>(std::ranges::count(call.request.body, '"'));
    const bool fits = written_bytes(call.request.body) <= Agent::entry_bytes_max + 5 * quotes;
    GoObject body(fits ? std::string_view(call.request.body) : "{}", "struct", "");
    if (!fits)
        body.fail("a registration must not exceed 8 KiB (each <, > and & counts as 6 bytes)");
    return body;
}

// True: the call is answered.
bool refuses_fault(const CallPtr& call, const GoObject& body) {
    if (body.fault()) refuse(call, {400, "Request decode failed: " + *body.fault()});
    return body.fault().has_value();
}

void answer_registered(const CallPtr& call, bool had_room) {
    had_room ? call->respond({})
             : refuse(call, {500, "a member can store at most 256 services and 256 checks"});
}

bool is_check_status(std::string_view status) {
    return status == "passing" || status == "warning" || status == "critical";
}

// Its type is empty if nothing says how it is checked.
Agent::Check check_in(GoObject& given) {
    Agent::Check check{.name = text_in(given, "Name"),
                       .status = given.text("Status").value_or("critical"),
                       .notes = text_in(given, "Notes")};
    if (check.status.empty()) check.status = "critical";
    if (!is_check_status(check.status)) given.fail("Status must be passing, warning or critical");
    for (const char* name : {"TTL", "Interval", "Timeout", "DeregisterCriticalServiceAfter",
                             "deregister_critical_service_after"}) {
        const JsonField* field = given.find(name);
        if (field == nullptr || field->text.empty()) continue;
        if (const auto time = parse_go_duration(field->text); !time) given.fail(time.error().why);
    }
    for (const char* type : {"ttl", "grpc", "tcp", "http", "script"}) {
        const JsonField* field = given.find(type);
        if (field != nullptr && field->raw != "\"\"") check.type = type;
    }
    if (!given.list("Args", JsonField::Kind::text, "string").empty()) check.type = "script";
    if (!(text_in(given, "AliasService") + text_in(given, "AliasNode")).empty())
        check.type = "alias";
    return check;
}

Agent::Checks checks_of_service(GoObject& body, const std::string& id, const std::string& name) {
    std::vector<std::string_view> texts;
    if (const auto one = body.object("Check"); !one.empty()) texts.push_back(one);
    for (const JsonField& one : body.list("Checks", JsonField::Kind::object, "structs.CheckType"))
        texts.push_back(one.raw);
    // Consul does not number an empty one.
    std::erase_if(texts, [](std::string_view text) {
        GoObject given(text, "structs.CheckType", "Check");
        return check_in(given).type.empty() && !given.fault();
    });
    constexpr std::size_t checks_max = 16;  // Each keeps the service's id and name.
    if (texts.size() > checks_max) body.fail("a service can have at most 16 checks");
    Agent::Checks checks;
    for (std::size_t i = 0; i < std::min(texts.size(), checks_max); ++i) {
        GoObject given(texts[i], "structs.CheckType", "Check");
        Agent::Check check = check_in(given);
        std::string check_id = text_in(given, "CheckID");
        if (given.fault()) body.fail(*given.fault());
        if (check.type.empty()) continue;
        if (check_id.empty())
            check_id = "service:" + id + (texts.size() > 1 ? ':' + std::to_string(i + 1) : "");
        if (check.name.empty()) check.name = "Service '" + name + "' check";
        check.service = id;
        checks.insert_or_assign(check_id, std::move(check));
    }
    return checks;
}

Agent::Service service_in(GoObject& body) {
    Agent::Service service{
        .name = text_in(body, "Name"),
        .port = body.number("Port"),
        .address = text_in(body, "Address"),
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
    if (const auto given = body.object("Weights"); !given.empty()) {
        GoObject weights(given, "structs.Weights", "Weights");
        service.passing_weight = weights.number("Passing");
        service.warning_weight = weights.number("Warning");
        if (weights.fault()) body.fail(*weights.fault());
    }
    return service;
}

void write_tags(JsonWriter& json, const std::vector<std::string>& tags) {
    json.open('[');
    for (const std::string& tag : tags) json.text(tag);
    json.close(']');
}

void write_service(JsonWriter& json, const std::string& id, const Agent::Service& service) {
    write_tags(json.key(id).open('{').text("ID", id).text("Service", service.name).key("Tags"),
               service.tags);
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

// Who may register may look.
bool sees_services(const Call& call) {
    return call.pass.who.rights &&
           call.pass.who.rights->allows({.kind = statemachine::Need::Kind::sessions});
}

// A check tells of its service, too.
void answer_of_agent(const CallPtr& call, Response (*render)(const Call&, const core::Status&)) {
    look_at_status(call, [render](const CallPtr& known, const core::Status& status) {
        const std::size_t bytes = known->services.agent.size() * 2 * Agent::entry_bytes_max;
        const auto answer =
            rendered(bytes, [render, status](const Call& back) { return render(back, status); });
        answer(known, {[known](Response response) { known->respond(std::move(response)); }});
    });
}

void report_check(const CallPtr& call, std::string status, std::string_view output) {
    if (!valid_utf8(output)) return refuse(call, {400, "the note is not valid UTF-8"});
    constexpr std::size_t output_bytes_max = 1'024;
    output = output.substr(0, output_bytes_max);
    while (!valid_utf8(output)) output.remove_suffix(1);
    if (call->services.agent.report(call->name, std::move(status), std::string(output)))
        return call->respond({});
    refuse(call, {500, "CheckID " + go_quoted(call->name) + " does not have associated TTL"});
}

}  // namespace

void show_services(const CallPtr& call) {
    answer_of_agent(call, [](const Call& back, const core::Status&) {
        JsonWriter json;
        json.open('{');
        if (sees_services(back)) {
            for (const auto& [id, service] : back.services.agent.services())
                write_service(json, id, service);
        }
        return filtered_if(!sees_services(back), json_answer(back, json.close('}').take()));
    });
}

void show_checks(const CallPtr& call) {
    answer_of_agent(call, [](const Call& back, const core::Status& status) {
        auto services = back.services.agent.services();
        JsonWriter json;
        json.open('{');
        for (const auto& [id, check] :
             sees_services(back) ? back.services.agent.checks() : Agent::Checks()) {
            const Agent::Service& service = services[check.service];
            json.key(id)
                .open('{')
                .text("Node", status.name)
                .text("CheckID", id)
                .text("Name", check.name);
            json.text("Status", check.status)
                .text("Notes", check.notes)
                .text("Output", check.output);
            write_tags(json.text("ServiceID", check.service)
                           .text("ServiceName", service.name)
                           .key("ServiceTags"),
                       service.tags);
            json.text("Type", check.type)
                .raw("Definition", "{}")
                .number("CreateIndex", 0)
                .number("ModifyIndex", 0)
                .close('}');
        }
        return filtered_if(!sees_services(back), json_answer(back, json.close('}').take()));
    });
}

void register_service(const CallPtr& call) {
    GoObject body = registration_in(*call);
    Agent::Service service = service_in(body);
    std::string id = text_in(body, "ID");
    if (id.empty()) id = service.name;
    const Agent::Checks checks = checks_of_service(body, id, service.name);
    if (refuses_fault(call, body)) return;
    if (service.name.empty()) return refuse(call, {400, "Missing service name"});
    const Wishes wishes(call->request.query());
    const bool replaces =
        wishes.has("replace-existing-checks") && wishes.value("replace-existing-checks") != "false";
    answer_registered(call, call->services.agent.add(id, std::move(service), checks, replaces));
}

void deregister_service(const CallPtr& call) {
    call->services.agent.remove_service(call->name);
    call->respond({});
}

void register_check(const CallPtr& call) {
    GoObject body = registration_in(*call);
    Agent::Check check = check_in(body);
    check.service = body.text("ServiceID").value_or(text_in(body, "service_id"));
    std::string id = text_in(body, "ID");
    if (id.empty()) id = check.name;
    if (refuses_fault(call, body)) return;
    if (check.name.empty()) return refuse(call, {400, "Missing check name"});
    if (check.type.empty())
        return refuse(call, {400, "Invalid check: TTL must be > 0 for TTL checks"});
    if (!check.service.empty() && !call->services.agent.services().contains(check.service))
        return refuse(call, {500, "ServiceID " + go_quoted(check.service) + " does not exist"});
    answer_registered(call, call->services.agent.add(id, std::move(check)));
}

void deregister_check(const CallPtr& call) {
    call->services.agent.remove_check(call->name);
    call->respond({});
}

void pass_check(const CallPtr& call) {
    report_check(call, "passing", Wishes(call->request.query()).value("note"));
}

void warn_check(const CallPtr& call) {
    report_check(call, "warning", Wishes(call->request.query()).value("note"));
}

void fail_check(const CallPtr& call) {
    report_check(call, "critical", Wishes(call->request.query()).value("note"));
}

void update_check(const CallPtr& call) {
    GoObject body(call->request.body, "struct", "");
    const std::string status = text_in(body, "Status");
    const std::string output = text_in(body, "Output");
    if (refuses_fault(call, body)) return;
    if (!is_check_status(status))
        return refuse(call, {400, "Invalid check status: '" + status + "'"});
    report_check(call, status, output);
}

}  // namespace gavel::api::consul
