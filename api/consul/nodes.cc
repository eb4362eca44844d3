// The members, as Consul's clients know its servers.
#include <algorithm>

#include "api/consul/blocking.h"
#include "api/consul/go_json.h"
#include "api/consul/handlers.h"
#include "api/consul/ids.h"
#include "api/consul/nodes.h"
#include "api/resources/resources.h"
#include "base/address.h"

namespace gavel::api::consul {
namespace {

// The release whose answers these are. Clients choose their requests by it.
constexpr std::string_view consul_version = "1.8.7";

Address address_of(const core::MemberView& view) {
    const auto address = parse_address(view.member.peer_address);
    return address ? *address : Address{};
}

bool votes(const core::MemberView& view) { return view.member.role == statemachine::Role::voter; }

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

// The rows of a list, of which a caller without the right gets none.
using WriteMember =
    std::function<void(JsonWriter&, const Call&, const core::Status&, const core::MemberView&)>;

Response members_answer(const Call& call, const core::Status& status, const WriteMember& write) {
    const auto rights = identify(*call.services.gateway.access(), call.pass.shown).rights;
    const bool may_see =
        rights && rights->allows(statemachine::Realm::members, statemachine::verb::read, {});
    auto members = may_see ? status.members : std::vector<core::MemberView>();
    std::ranges::sort(members, {}, [](const core::MemberView& view) { return view.member.name; });
    JsonWriter json;
    json.open('[');
    for (const core::MemberView& view : members) write(json, call, status, view);
    return filtered_if(!may_see, json_answer(call, json.close(']').take()));
}

// The newest set governs from a slot that no other one has, and each set's is higher.
statemachine::Revision index_of_members(const std::vector<statemachine::Epoch>& epochs) {
    return epochs.empty() ? 1 : std::max<statemachine::Revision>(epochs.back().first_slot, 1);
}

void answer_catalog(const CallPtr& call, const ReadWish& wish, const WriteMember& write) {
    if (const auto refusal = other_datacenter(*call)) return refuse_query(call, *refusal);
    Answering answering = [write, is_stale = wish.is_stale](const CallPtr& read, const Done& done) {
        look_at_status(
            read, [write, is_stale, done](const CallPtr& back, const core::Status& status) {
                Response response = members_answer(*back, status, write);
                response.add("X-Consul-Effective-Consistency", is_stale ? "stale" : "leader");
                done.answer(std::move(response));
            });
    };
    answer_blocking(call, wish,
                    {.indexes =
                         [](const statemachine::Machine& state) {
                             const auto index = index_of_members(state.globals().epochs);
                             return Indexes{index, index};
                         },
                     .take = [answering = std::move(answering)](
                                 const statemachine::Machine&) { return Answering(answering); }});
}

void write_indexes(JsonWriter& json, const core::Status& status) {
    json.number("CreateIndex", index_of_members(status.epochs))
        .number("ModifyIndex", index_of_members(status.epochs));
}

using WriteStatus = void (*)(JsonWriter& json, const Call& call, const core::Status& status);

void answer_from_status(const CallPtr& call, WriteStatus write) {
    if (const auto refusal = other_datacenter(*call)) return refuse(call, *refusal);
    with_status(call, [write](const Call& back, const core::Status& status) {
        JsonWriter json;
        write(json, back, status);
        return json_answer(back, json.take());
    });
}

}  // namespace

bool is_alive(const core::Status& status, const core::MemberView& view) {
    constexpr std::chrono::seconds dead_after{5};
    return view.member.id == status.member_id ||
           (view.last_contact && *view.last_contact <= dead_after);
}

void show_leader(const CallPtr& call) {
    answer_from_status(call, [](JsonWriter& json, const Call&, const core::Status& status) {
        const auto leader =
            std::ranges::find(status.members, status.leader_id,
                              [](const core::MemberView& view) { return view.member.id; });
        json.text(leader != status.members.end() ? leader->member.peer_address : "");
    });
}

void show_peers(const CallPtr& call) {
    answer_from_status(call, [](JsonWriter& json, const Call&, const core::Status& status) {
        json.open('[');
        for (const core::MemberView& view : status.members) {
            if (votes(view)) json.text(view.member.peer_address);
        }
        json.close(']');
    });
}

void show_self(const CallPtr& call) {
    with_status(call, [](const Call& back, const core::Status& status) {
        const auto self =
            std::ranges::find(status.members, status.member_id,
                              [](const core::MemberView& view) { return view.member.id; });
        if (self == status.members.end()) return answer_to(lack_of_state());
        const ConsulOptions& options = back.services.options.consul;
        const auto ttl_min = std::chrono::nanoseconds(options.session_ttl_min).count();
        JsonWriter json;
        json.open('{').key("Config").open('{').text("Datacenter", options.datacenter);
        json.text("NodeName", status.name).text("NodeID", uuid_of(status.member_id));
        json.text("Revision", "").flag("Server", true).text("Version", consul_version);
        json.number("SessionTTLMin", static_cast<std::uint64_t>(ttl_min)).close('}');
        write_gossip_member(json.key("Member"), back, status, *self);
        json.key("Meta").open('{').text("gavel-version", status.version).close('}');
        return json_answer(back, json.close('}').take());
    });
}

void show_members(const CallPtr& call) {
    with_status(call, [](const Call& back, const core::Status& status) {
        return members_answer(back, status, write_gossip_member);
    });
}

void show_nodes(const CallPtr& call) {
    const auto wish = wish_or_refuse(call);
    if (!wish) return;
    answer_catalog(
        call, *wish,
        [](JsonWriter& json, const Call& back, const core::Status& status,
           const core::MemberView& view) {
            const std::string host = address_of(view).host;
            json.open('{').text("ID", uuid_of(view.member.id)).text("Node", view.member.name);
            json.text("Address", host).text("Datacenter", back.services.options.consul.datacenter);
            json.key("TaggedAddresses").open('{').text("lan", host).text("wan", host).close('}');
            write_indexes(json.raw("Meta", "{}"), status);
            json.close('}');
        });
}

void show_node_health(const CallPtr& call) {
    const auto wish = wish_or_refuse(call);
    if (!wish) return;
    if (call->name.empty()) return refuse(call, {400, "Missing node name"});
    answer_catalog(call, *wish,
                   [](JsonWriter& json, const Call& back, const core::Status& status,
                      const core::MemberView& view) {
                       if (view.member.name != lower(back.name)) return;
                       const bool lives = is_alive(status, view);
                       json.open('{').text("Node", view.member.name).text("CheckID", "serfHealth");
                       json.text("Name", "Serf Health Status")
                           .text("Status", lives ? "passing" : "critical")
                           .text("Notes", "");
                       json.text("Output", lives ? "Agent alive and reachable"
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
    call->respond(json_answer(
        *call, json.open('[').text(call->services.options.consul.datacenter).close(']').take()));
}

void show_raft(const CallPtr& call) {
    answer_from_status(call, [](JsonWriter& json, const Call&, const core::Status& status) {
        json.open('{').key("Servers").open('[');
        for (const core::MemberView& view : status.members) {
            json.open('{').text("ID", uuid_of(view.member.id)).text("Node", view.member.name);
            json.text("Address", view.member.peer_address)
                .flag("Leader", view.member.id == status.leader_id);
            json.text("ProtocolVersion", "3").flag("Voter", votes(view)).close('}');
        }
        json.close(']').number("Index", 0).close('}');
    });
}

// tooz registers the node that it was told of. The catalog is the members, so nothing is kept.
void take_catalog_change(const CallPtr& call) {
    const GoObject body(call->request.body, "structs.RegisterRequest", "");
    if (body.fault()) return refuse(call, {400, "Request decode failed: " + *body.fault()});
    if (const auto refusal = other_datacenter(*call)) return refuse(call, *refusal);
    call->respond(json_answer(*call, "true"));
}

}  // namespace gavel::api::consul
