#include "api/consul/registration_body.h"

#include <algorithm>

#include "api/consul/go_json.h"
#include "api/consul/go_text.h"
#include "base/address.h"

namespace gavel::api::consul {
namespace {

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
        const std::string family = main.address.find(':') == std::string::npos ? "_ipv4" : "_ipv6";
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

}  // namespace

bool is_check_status(std::string_view status) {
    return status == "passing" || status == "warning" || status == "critical";
}

Result<ServiceRegistration, ErrorReply> parse_service_registration(std::string_view json) {
    GoObject body = parse_registration(json);
    Agent::Service service = parse_service(body);
    std::string id = text_field(body, "ID");
    if (id.empty()) id = service.name;
    Agent::Checks checks = parse_service_checks(body, id, service.name);
    const bool is_in_mesh = uses_service_mesh(body);
    if (body.error()) return ErrorReply{400, "Request decode failed: " + *body.error()};
    if (service.name.empty()) return ErrorReply{400, "Missing service name"};
    if (is_in_mesh) {
        return ErrorReply{400,
                          "Gavel does not support Consul's service mesh (Connect); register the "
                          "service without Kind and Connect"};
    }
    return ServiceRegistration{std::move(id), std::move(service), std::move(checks)};
}

Result<CheckRegistration, ErrorReply> parse_check_registration(std::string_view json) {
    GoObject body = parse_registration(json);
    Agent::Check check = parse_check(body);
    check.service = body.text("ServiceID").value_or(text_field(body, "service_id"));
    std::string id = text_field(body, "ID");
    if (id.empty()) id = check.name;
    if (body.error()) return ErrorReply{400, "Request decode failed: " + *body.error()};
    if (check.name.empty()) return ErrorReply{400, "Missing check name"};
    if (check.type.empty()) return ErrorReply{400, "Invalid check: TTL must be > 0 for TTL checks"};
    return CheckRegistration{std::move(id), std::move(check)};
}

}  // namespace gavel::api::consul
