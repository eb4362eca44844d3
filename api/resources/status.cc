#include <chrono>

#include "alarms/catalogue.h"
#include "api/access/limits.h"
#include "api/durations.h"
#include "api/json/json.h"
#include "api/resources/health.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

void write_port(JsonWriter& json, std::string_view name, const TlsStatus::Port& port) {
    json.key(name).open('{').text("mode", to_string(port.mode));
    json.flag("needs_certificate", port.needs_certificate);
    json.texts("plain", port.plain);
    json.key("authorities").open('[');
    for (const auto& authority : port.authorities) {
        json.open('{').text("subject", authority.subject).text("sha256", authority.sha256);
        json.text("begins", format_time(authority.begins.time_since_epoch().count() * 1'000));
        json.texts("used_by", authority.used_by);
        json.close('}');
    }
    json.close(']').close('}');
}

void write_tls_status(JsonWriter& json, const TlsStatus& tls) {
    json.key("tls").open('{').text("watched", format_duration(tls.watched));
    write_port(json, "clients", tls.clients);
    write_port(json, "peers", tls.peers);
    json.key("certificates").open('[');
    for (const auto& [option, file, subject, ends, is_near] : tls.certificates) {
        json.open('{').text("option", option).text("file", file).text("subject", subject);
        json.text("ends", format_time(ends.time_since_epoch().count() * 1'000)).close('}');
    }
    json.close(']').close('}');
}

void write_access_status(JsonWriter& json, const Call& call) {
    const auto access_state = call.services.gateway.access();
    if (!access_state->is_on() || access_state == statemachine::closed_access_state()) return;
    RateLimiter& rate_limiter = call.services.rate_limiter;
    json.key("access").open('{').flag("narrowed", access_state->is_narrowed());
    json.number("refusals", rate_limiter.refusals)
        .number("anonymous_requests", rate_limiter.anonymous_requests);
    json.texts("anonymous_addresses",
               rate_limiter.anonymous_addresses(std::chrono::steady_clock::now()));
    json.close('}');
}

void add_access_alarms(const Call& call, core::Status& status) {
    const AccessOptions& options = call.services.options.access;
    if (options.alarms) {
        for (auto& alarm : options.alarms()) status.alarms.push_back(std::move(alarm));
    }
    const auto access_state = call.services.gateway.access();
    for (auto& alarm : access_alarms(access_state, status, options.peers_need_tls))
        status.alarms.push_back(std::move(alarm));
}

void write_alarm(JsonWriter& json, const Alarm& alarm, std::uint16_t own_id) {
    const AlarmDefinition& definition = definition_of(alarm.code);
    json.open('{').text("code", definition.name).text("severity", severity_name(alarm.severity));
    if (definition.scope != AlarmScope::cluster)
        json.number("member_id", definition.scope == AlarmScope::peer ? alarm.member : own_id);
    json.key("values").open('{');
    for (const auto& [name, value] : alarm.values) {
        if (const auto* number = std::get_if<std::uint64_t>(&value)) {
            json.number(name, *number);
        } else {
            json.text(name, std::get<std::string>(value));
        }
    }
    json.close('}').text("message", alarm_message(alarm)).close('}');
}

void write_alarms(JsonWriter& json, const core::Status& status) {
    json.key("active_alarms").open('[');
    for (const Alarm& alarm : status.alarms) write_alarm(json, alarm, status.member_id);
    json.close(']').key("alarms").open('[');
    for (const Alarm& alarm : status.alarms) json.text(alarm_message(alarm));
    json.close(']');
}

Response described(const Call& call, const core::Status& status) {
    using namespace std::chrono;
    const auto now = duration_cast<milliseconds>(system_clock::now().time_since_epoch());
    JsonWriter json;
    json.open('{').number("member_id", status.member_id).text("name", status.name);
    json.text("role", status.role).number("leader_id", status.leader_id);
    json.number("ballot", status.ballot).number("applied", status.applied);
    json.number("chosen", status.chosen).number("durable_applied", status.durable_applied);
    json.number("applied_slot", status.applied_slot.number);
    json.number("durable_slot", status.durable_slot.number);
    json.number("epoch", status.epoch).number("alpha", status.alpha);
    json.text("cluster_id", status.cluster_id).text("version", status.version);
    if (const auto& name = call.services.options.cluster_name; !name.empty())
        json.text("cluster_name", name);
    json.number("format_level", status.format_level).number("marked_level", status.marked);
    json.number("newest_level", statemachine::newest_level).number("compared", status.compared);
    json.text("time", format_time(now.count()));
    json.number("boot", status.boot).flag("ready", status.ready);
    if (status.is_bootstrapping) json.flag("founding", true);
    json.number("sessions", status.sessions).number("waiting", status.waiting);
    json.number("idempotency_keys", status.idempotency_keys);
    json.number("idempotency_clients", status.idempotency_clients);
    json.number("keys", status.keys).number("key_bytes", status.key_bytes);
    json.number("watches", call.services.watches.taken());
    json.number("log_bytes", status.log_bytes).number("log_bytes_max", status.log_bytes_max);
    json.number("state_bytes", status.state_bytes);
    json.number("state_bytes_max", status.state_bytes_max);
    json.number("commits", status.commits).number("proposals", status.proposals);
    json.number("reads", status.reads);
    json.number("history_floor", status.history_floor).number("versions", status.versions);
    json.number("version_bytes", status.version_bytes);
    json.number("versions_floor", status.versions_floor).number("elections", status.elections);
    if (const auto& tls = call.services.options.tls.status) write_tls_status(json, tls());
    write_access_status(json, call);
    write_alarms(json, status);
    return json_response(200, json.close('}').take());
}

bool may_read_members(const Call& call) {
    const auto& rights = call.auth.principal.rights;
    return rights != nullptr &&
           rights->allows(statemachine::Realm::members, statemachine::verb::read, {});
}

Response text_response(std::string text) {
    Response response;
    response.add("Content-Type", "text/plain; charset=utf-8").add("Cache-Control", "no-store");
    response.body = std::move(text);
    return response;
}

// What a person wants to see when a probe fails, or just before it does.
std::string checks(const core::Status& status) {
    std::string text;
    const auto line = [&](bool good, std::string_view what) {
        text.append(good ? "[+] " : "[-] ").append(what).append("\n");
    };
    line(status.leader_id != 0, status.leader_id != 0
                                    ? "leader: member " + std::to_string(status.leader_id)
                                    : std::string("leader: none known"));
    line(status.ready, status.ready ? "ready" : "ready: " + status.not_ready_reason);
    for (const Alarm& alarm : status.alarms)
        line(false,
             "alarm: " + std::string(definition_of(alarm.code).name) + ": " + alarm_message(alarm));
    return text;
}

}  // namespace

void look_at_status(const CallPtr& call, StatusThen then) {
    call->services.gateway.status([call, then = std::move(then)](core::Status status) {
        call->services.mailbox.post([call, then, status = std::move(status)]() mutable {
            if (const auto& tls = call->services.options.tls.status) {
                for (auto& alarm : tls().alarms) status.alarms.push_back(std::move(alarm));
            }
            add_access_alarms(*call, status);
            call->revision = status.applied;
            then(call, status);
        });
    });
}

void with_status(const CallPtr& call,
                 std::function<Response(const Call&, const core::Status&)> render) {
    look_at_status(call,
                   [render = std::move(render)](const CallPtr& back, const core::Status& status) {
                       back->respond(render(*back, status));
                   });
}

void get_status(const CallPtr& call) { with_status(call, described); }

// Alive is who answers through its core thread; a probe of one that does not times out.
void get_livez(const CallPtr& call) {
    RequestReader request(*call);
    const bool verbose = request.flag("verbose");
    if (request.problem()) return respond(call, *request.problem());
    with_status(call, [verbose](const Call&, const core::Status& status) {
        return text_response(verbose ? checks(status) + "alive\n" : "ok\n");
    });
}

void get_readyz(const CallPtr& call) {
    RequestReader request(*call);
    const bool verbose = request.flag("verbose");
    if (request.problem()) return respond(call, *request.problem());
    with_status(call, [verbose](const Call& back, const core::Status& status) {
        if (!status.ready) {
            const auto why = back.is_of_a_stranger || !may_read_members(back)
                                 ? "not ready"
                                 : status.not_ready_reason;
            return problem_response(back, {ProblemCode::not_ready, why});
        }
        return text_response(verbose ? checks(status) : "ok\n");
    });
}

}  // namespace gavel::api
