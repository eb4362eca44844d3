// This file presents the members as Consul servers.
#include <algorithm>
#include <array>

#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_formats.h"
#include "api/consul/handlers.h"
#include "api/consul/messages.h"
#include "api/resources/resources.h"
#include "base/address.h"

namespace gavel::api::consul {
namespace {

// The responses imitate this release. Clients choose their requests by the version.
constexpr std::string_view consul_version = "1.8.7";

Address address_of(const core::MemberView& view) {
    const auto address = parse_address(view.member.peer_address);
    return address ? *address : Address{};
}

bool is_voter(const core::MemberView& view) {
    return view.member.role == statemachine::Role::voter;
}

void write_gossip_member(JsonWriter& json, const Call& call, const core::Status& status,
                         const core::MemberView& view) {
    const Address address = address_of(view);
    json.open('{')
        .text("Name", view.member.name)
        .text("Addr", address.host)
        .number("Port", address.port);
    json.key("Tags").open('{').text("build", std::string(consul_version) + ':');
    json.text("dc", call.services.options.consul.datacenter).text("id", uuid_of(view.member.id));
    json.text("port", std::to_string(address.port))
        .text("role", "consul")
        .text("vsn", "2")
        .close('}');
    json.number("Status", is_alive(status, view) ? 1 : 4);
    json.number("ProtocolMin", 1).number("ProtocolMax", 5).number("ProtocolCur", 2);
    json.number("DelegateMin", 2).number("DelegateMax", 5).number("DelegateCur", 4).close('}');
}

bool may_read_members(const Call& call) {
    const auto rights = current_rights(call);
    return rights && rights->allows(statemachine::Realm::members, statemachine::verb::read, {});
}

// Go clients send unset fields as null or as empty values.
bool has_more_than_a_node(const GoObject& registration) {
    constexpr std::array fields{"Service", "Check", "Checks", "NodeMeta", "TaggedAddresses"};
    return std::ranges::any_of(fields, [&](const char* name) {
        const JsonField* field = registration.find(name);
        return field != nullptr && field->raw != "{}" && field->raw != "[]";
    });
}

// Writes one row of a member list. A caller who may not read the members gets no rows.
using WriteMember =
    std::function<void(JsonWriter&, const Call&, const core::Status&, const core::MemberView&)>;

Response members_response(const Call& call, const core::Status& status, const WriteMember& write) {
    const bool may_see = may_read_members(call);
    auto members = may_see ? status.members : std::vector<core::MemberView>();
    std::ranges::sort(members, {}, [](const core::MemberView& view) { return view.member.name; });
    JsonWriter json;
    json.open('[');
    for (const core::MemberView& view : members) write(json, call, status, view);
    return mark_filtered_if(!may_see, go_json_response(call, json.close(']').take()));
}

// Each member set starts at a higher slot than the previous one, so that slot serves as the index.
statemachine::Revision index_of_members(const std::vector<statemachine::Epoch>& epochs) {
    return epochs.empty() ? 1 : std::max<statemachine::Revision>(epochs.back().first_slot, 1);
}

void serve_catalog(const CallPtr& call, const ReadParameters& read_params,
                   const WriteMember& write) {
    if (const auto error = check_datacenter(*call)) return send_query_error(call, *error);
    Responder responder = [write, is_stale = read_params.is_stale](const CallPtr& ready,
                                                                   const ResponseSink& sink) {
        look_at_status(
            ready, [write, is_stale, sink](const CallPtr& current, const core::Status& status) {
                Response response = members_response(*current, status, write);
                response.add("X-Consul-Effective-Consistency", is_stale ? "stale" : "leader");
                sink.send(std::move(response));
            });
    };
    run_blocking_query(
        call, read_params,
        {.needed_to_wait = {.kind = statemachine::Permission::Kind::name,
                            .realm = statemachine::Realm::members,
                            .verbs = statemachine::verb::read},
         .indexes =
             [call](const statemachine::Machine& state) {
                 // A list's index is at least the revision of the caller's rights. That may be far
                 // above every slot, so each epoch must also raise the index beyond it.
                 const auto& epochs = state.globals().epochs;
                 const auto rights = rights_in(state, call->auth);
                 const auto index =
                     std::max(index_of_members(epochs), rights->revision() + epochs.back().number);
                 return Indexes{index, index};
             },
         .read_result = [responder = std::move(responder)](
                            const statemachine::Machine&) { return Responder(responder); }});
}

void write_indexes(JsonWriter& json, const core::Status& status) {
    json.number("CreateIndex", index_of_members(status.epochs))
        .number("ModifyIndex", index_of_members(status.epochs));
}

using WriteStatus = void (*)(JsonWriter& json, const Call& call, const core::Status& status);

void serve_from_status(const CallPtr& call, WriteStatus write) {
    if (const auto error = check_datacenter(*call)) return send_error(call, *error);
    with_status(call, [write](const Call& current, const core::Status& status) {
        JsonWriter json;
        write(json, current, status);
        return go_json_response(current, json.take());
    });
}

}  // namespace

bool is_alive(const core::Status& status, const core::MemberView& view) {
    constexpr std::chrono::seconds dead_after{5};
    return view.member.id == status.member_id ||
           (view.last_contact && *view.last_contact <= dead_after);
}

void show_leader(const CallPtr& call) {
    serve_from_status(call, [](JsonWriter& json, const Call&, const core::Status& status) {
        const auto* leader = view_of_member(status, status.leader_id);
        json.text(leader != nullptr ? leader->member.peer_address : "");
    });
}

void show_peers(const CallPtr& call) {
    serve_from_status(call, [](JsonWriter& json, const Call&, const core::Status& status) {
        json.open('[');
        for (const core::MemberView& view : status.members) {
            if (is_voter(view)) json.text(view.member.peer_address);
        }
        json.close(']');
    });
}

void show_self(const CallPtr& call) {
    with_status(call, [](const Call& current, const core::Status& status) {
        const auto* self = view_of_member(status, status.member_id);
        if (self == nullptr) return problem_to_response(lack_of_state());
        const ConsulOptions& options = current.services.options.consul;
        const auto ttl_min = std::chrono::nanoseconds(options.session_ttl_min).count();
        JsonWriter json;
        json.open('{').key("Config").open('{').text("Datacenter", options.datacenter);
        json.text("NodeName", status.name).text("NodeID", uuid_of(status.member_id));
        json.text("Revision", "").flag("Server", true).text("Version", consul_version);
        json.number("SessionTTLMin", static_cast<std::uint64_t>(ttl_min)).close('}');
        write_gossip_member(json.key("Member"), current, status, *self);
        json.key("Meta").open('{').text("gavel-version", status.version).close('}');
        return go_json_response(current, json.close('}').take());
    });
}

void show_members(const CallPtr& call) {
    with_status(call, [](const Call& current, const core::Status& status) {
        return members_response(current, status, write_gossip_member);
    });
}

void show_nodes(const CallPtr& call) {
    const auto read_params = read_parameters_or_fail(call);
    if (!read_params) return;
    serve_catalog(
        call, *read_params,
        [](JsonWriter& json, const Call& current, const core::Status& status,
           const core::MemberView& view) {
            const std::string host = address_of(view).host;
            json.open('{').text("ID", uuid_of(view.member.id)).text("Node", view.member.name);
            json.text("Address", host)
                .text("Datacenter", current.services.options.consul.datacenter);
            json.key("TaggedAddresses").open('{').text("lan", host).text("wan", host).close('}');
            write_indexes(json.raw("Meta", "{}"), status);
            json.close('}');
        });
}

void show_node_health(const CallPtr& call) {
    const auto read_params = read_parameters_or_fail(call);
    if (!read_params) return;
    if (call->name.empty()) return send_error(call, {400, "Missing node name"});
    serve_catalog(call, *read_params,
                  [](JsonWriter& json, const Call& current, const core::Status& status,
                     const core::MemberView& view) {
                      if (view.member.name != lower(current.name)) return;
                      const bool alive = is_alive(status, view);
                      json.open('{').text("Node", view.member.name).text("CheckID", "serfHealth");
                      json.text("Name", "Serf Health Status")
                          .text("Status", alive ? "passing" : "critical")
                          .text("Notes", "");
                      json.text("Output", alive ? "Agent alive and reachable"
                                                : "Agent not live or unreachable");
                      json.text("ServiceID", "")
                          .text("ServiceName", "")
                          .raw("ServiceTags", "[]")
                          .text("Type", "");
                      write_indexes(json.raw("Definition", "{}"), status);
                      json.close('}');
                  });
}

void show_datacenters(const CallPtr& call) {
    JsonWriter json;
    call->respond(go_json_response(
        *call, json.open('[').text(call->services.options.consul.datacenter).close(']').take()));
}

void show_raft(const CallPtr& call) {
    serve_from_status(call, [](JsonWriter& json, const Call&, const core::Status& status) {
        json.open('{').key("Servers").open('[');
        for (const core::MemberView& view : status.members) {
            json.open('{').text("ID", uuid_of(view.member.id)).text("Node", view.member.name);
            json.text("Address", view.member.peer_address)
                .flag("Leader", view.member.id == status.leader_id);
            json.text("ProtocolVersion", "3").flag("Voter", is_voter(view)).close('}');
        }
        json.close(']').number("Index", 0).close('}');
    });
}

// tooz registers the member that it is connected to. The catalog consists of the members, so only a
// registration that would change nothing succeeds.
void confirm_catalog_node(const CallPtr& call) {
    GoObject body(call->request.body, "structs.RegisterRequest", "");
    const std::string node = lower(body.text("Node").value_or(""));
    const std::string address = body.text("Address").value_or("");
    if (body.error()) return send_error(call, {400, "Request decode failed: " + *body.error()});
    if (const auto error = check_datacenter(*call)) return send_error(call, *error);
    const bool is_bare = !has_more_than_a_node(body);
    with_status(call, [node, address, is_bare](const Call& current, const core::Status& status) {
        const auto is_same = [&](const core::MemberView& view) {
            return view.member.name == node && address_of(view).host == address;
        };
        if (is_bare && may_read_members(current) && std::ranges::any_of(status.members, is_same))
            return go_json_response(current, "true");
        return text_response({400,
                              "Gavel does not support Consul's service catalog: it cannot "
                              "store nodes, services or checks there"});
    });
}

// As in Consul, removing an entry that does not exist succeeds. The only entries that exist are the
// members and their serfHealth checks, and the catalog is empty to a caller who may not read them.
void confirm_catalog_removal(const CallPtr& call) {
    GoObject body(call->request.body, "structs.DeregisterRequest", "");
    const std::string node = lower(body.text("Node").value_or(""));
    const std::string service = body.text("ServiceID").value_or("");
    const std::string check = body.text("CheckID").value_or("");
    if (body.error()) return send_error(call, {400, "Request decode failed: " + *body.error()});
    if (const auto error = check_datacenter(*call)) return send_error(call, *error);
    const bool may_exist = service.empty() && (check.empty() || check == "serfHealth");
    with_status(call, [node, may_exist](const Call& current, const core::Status& status) {
        const auto is_named = [&](const core::MemberView& view) {
            return view.member.name == node;
        };
        if (!may_exist || !may_read_members(current) ||
            std::ranges::none_of(status.members, is_named))
            return go_json_response(current, "true");
        return text_response({400,
                              "Gavel does not support removing a member from Consul's catalog; "
                              "use 'gavel member rm'"});
    });
}

}  // namespace gavel::api::consul
