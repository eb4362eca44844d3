#include "tests/unit/api/tenant_requests.h"

#include <gtest/gtest.h>

#include <map>
#include <span>
#include <utility>

#include "api/consul/handlers.h"
#include "api/router.h"
#include "tests/unit/api/sample_issuer.h"

namespace gavel::api::testing {
namespace {

struct Way {
    std::string target{};  // If this is empty, the target is the route's path.
    std::string body{};
    unsigned status{};
    std::vector<Header> headers{};
};
// Lists each way of asking that takes a different resource, by the route's method and path.
using Ways = std::map<std::string, std::vector<Way>>;

const Way bare_path{};

Ways native_data_ways() {
    const std::string several = R"("locks":[{"name":"t/a@n"},{"name":"t/b@n"}]})";
    const std::string blocked = R"("wait":"1m","locks":[{"name":"t/busy"},{"name":"t/a@n"}]})";
    return {{"GET /v1/config/{key}",
             {{"/v1/config/t/key"},
              {"/v1/config/t/key?meta=true"},
              {"/v1/config/t/key?wait=1m", "", 0, {{"if-none-match", "*"}}}}},
            {"PUT /v1/config/{key}",
             {{"/v1/config/t/new@n", "1"}, {"/v1/config/t/new@n?session=@own", "1"}}},
            {"DELETE /v1/config/{key}", {{"/v1/config/t/key"}, {"/v1/config/t?recursive=true"}}},
            {"GET /v1/config", {bare_path, {"/v1/config?prefix=t/"}, {"/v1/config?delimiter=/"}}},
            {"POST /v1/transactions",
             {{"", R"({"then":[{"put":{"key":"t/new@n","value":1}}]})"},
              {"", R"({"if":[{"key":"t/key","exists":true}],"then":[{"get":{"key":"t/key"}}]})"}}},
            {"GET /v1/history", {{"/v1/history?key=t/key"}}},
            {"DELETE /v1/history", {{"/v1/history?key=t/key"}}},
            {"POST /v1/rollback",
             {{"", R"({"key":"t/deleted","to_revision":@deleted})"},
              {"/v1/rollback?dry_run", R"({"prefix":"t/","to_revision":0})"}}},
            {"GET /v1/revision", {{"/v1/revision?prefix=t/&at=0"}}},
            {"GET /v1/log", {{"/v1/log?prefix=t/"}}},
            {"GET /v1/diff", {{"/v1/diff?prefix=t/&from=0"}}},
            {"GET /v1/deleted", {{"/v1/deleted?prefix=t/"}}},
            {"POST /v1/apply",
             {{"", R"({"prefix":"t/","keys":[{"key":"new@n","value":"1"}]})"},
              {"/v1/apply?dry_run",
               R"({"prefix":"t/","keys":[{"key":"key","value":"1"}],"prune":true})"}}},
            {"GET /v1/tags", {bare_path}},
            {"PUT /v1/tags/{name}", {{"/v1/tags/new@n?prefix=t/"}}},
            {"DELETE /v1/tags/{name}", {{"/v1/tags/hidden?prefix=t/"}}},
            {"GET /v1/changes", {bare_path}},
            {"GET /v1/watch",
             {{"/v1/watch?prefix=t/"},
              {"/v1/watch?prefix=&since=0"},
              {"/v1/watch?locks=t/&snapshot=true"},
              {"/v1/watch?prefix=t/&wait=1m"}}},
            {"POST /v1/watch", {{"/v1/watch?snapshot=true", R"({"prefixes":["t/"]})"}}},
            {"POST /v1/batch", {{"", "GET /v1/config/t/key HTTP/1.1\r\n\r\n"}}},
            {"GET /v1/events", {{"/v1/events?prefix=t/&snapshot=true"}}},
            {"GET /v1/pulse", {{"/v1/pulse?key=t/key&lock=t/lock&session=@own"}}},
            {"POST /v1/sessions", {{"", R"({"name":"a session with a long name @n"})"}}},
            {"GET /v1/sessions", {bare_path}},
            {"GET /v1/sessions/{id}", {{"/v1/sessions/@own"}}},
            {"POST /v1/sessions/{id}/keepalive", {{"/v1/sessions/@own/keepalive"}}},
            {"DELETE /v1/sessions/{id}", {{"/v1/sessions/@own"}}},
            {"POST /v1/sessions/{id}/end", {{"/v1/sessions/@own/end"}}},
            {"GET /v1/locks", {bare_path, {"/v1/locks?prefix=t/"}}},
            {"GET /v1/locks/{name}", {{"/v1/locks/t/lock"}}},
            {"DELETE /v1/locks/{name}",
             {{"/v1/locks/t/lock?session=@own"}, {"/v1/locks/t/lock?force=true&reason=stuck"}}},
            {"PUT /v1/locks/{name}",
             {{"/v1/locks/t/free@n", R"({"session":"@own","metadata":{"a":"some metadata"}})"},
              {"/v1/locks/t/free@n?ttl=1m", R"({"lock_delay":"5s"})"},
              {"/v1/locks/t/free@n?ttl=1m", R"({"every":"1h"})"},
              {"/v1/locks/t/shared?ttl=1m", R"({"mode":"shared"})"},
              {"/v1/locks/t/busy?ttl=1m&wait=1m", R"({"lock_delay":"5s"})"},
              {"/v1/locks/t/busy?wait=1m", R"({"session":"@own"})"}}},
            {"POST /v1/locks",
             {{"", R"({"session":"@own",)" + several},
              {"", R"({"ttl":"1m","lock_delay":"5s",)" + several},
              {"", R"({"ttl":"1m",)" + blocked}}},
            {"GET /v1/runs", {bare_path, {"/v1/runs?prefix=t/"}}},
            {"GET /v1/runs/{name}", {{"/v1/runs/t/job"}}},
            {"DELETE /v1/runs/{name}", {{"/v1/runs/t/job"}}},
            {"GET /v1/schemas", {bare_path}},
            {"GET /v1/schemas/{prefix}", {{"/v1/schemas/t/typed/"}}},
            {"PUT /v1/schemas/{prefix}",
             {{"/v1/schemas/t/new@n/", "{}"}, {"/v1/schemas/t/?check=true", "{}"}}},
            {"DELETE /v1/schemas/{prefix}", {{"/v1/schemas/t/typed/"}}},
            {"GET /v1/quotas", {bare_path}},
            {"PUT /v1/quotas", {{"", R"({"keys":999})"}}},
            {"DELETE /v1/quotas", {{"", "", 404}}},
            {"PUT /v1/quotas/{prefix}", {{"/v1/quotas/t/new@n/", R"({"keys":999})"}}},
            {"DELETE /v1/quotas/{prefix}", {{"/v1/quotas/t/"}}}};
}

Ways native_administration_ways() {
    return {
        {"GET /v1/members", {bare_path}},
        {"POST /v1/members",
         {{"/v1/members?force", R"({"name":"m@n","peer_address":"127.0.0.1:76@n"})"}}},
        {"PUT /v1/members", {{"/v1/members?force", R"({"voters":[1]})"}}},
        {"GET /v1/members/{id}", {{"/v1/members/2"}}},
        {"PUT /v1/members/{id}", {{"/v1/members/2?force", R"({"peer_address":"127.0.0.1:76@n"})"}}},
        {"DELETE /v1/members/{id}", {{"/v1/members/2?force"}}},
        {"POST /v1/members/{id}/promote", {{"/v1/members/3/promote?force"}}},
        {"POST /v1/members/{id}/demote", {{"/v1/members/2/demote?force"}}},
        {"POST /v1/leader", {{"/v1/leader?force", R"({"member_id":2})"}}},
        {"POST /v1/upgrade", {bare_path}},
        {"DELETE /v1/lock-pause", {bare_path}},
        {"GET /v1/backup", {bare_path}},
        {"POST /v1/backup/confirm", {bare_path}},
        {"GET /v1/access", {bare_path}},
        {"POST /v1/access/enable", {bare_path}},
        {"GET /v1/access/can",
         {{"/v1/access/can?identity=owner&realm=config&verb=read&name=t/key"},
          {"/v1/access/can?realm=config&verb=read&name=t/key"}}},
        {"GET /v1/access/policies", {bare_path}},
        {"GET /v1/access/policies/{name}", {{"/v1/access/policies/hidden"}}},
        {"PUT /v1/access/policies/{name}",
         {{"/v1/access/policies/new@n", R"({"rules":[{"members":"read"}]})"}}},
        {"DELETE /v1/access/policies/{name}", {{"/v1/access/policies/hidden"}}},
        {"GET /v1/access/identities", {bare_path}},
        {"GET /v1/access/identities/{name}", {{"/v1/access/identities/hidden"}}},
        {"PUT /v1/access/identities/{name}",
         {{"/v1/access/identities/new@n", R"({"policies":["everything"]})"}}},
        {"DELETE /v1/access/identities/{name}", {{"/v1/access/identities/hidden"}}},
        {"GET /v1/access/tokens", {bare_path}},
        {"POST /v1/access/tokens", {{"", R"({"identity":"owner"})"}}},
        {"DELETE /v1/access/tokens/{id}", {{"/v1/access/tokens/00000000000000ff"}}},
        {"POST /v1/access/invitations", {{"", R"({"name":"m@n"})"}}},
        {"POST /v1/access/rotate", {bare_path}},
        {"POST /v1/access/sign-in", {{"", "@jwt"}, {"", R"({"jwt":"e30.e30.e30"})", 401}}},
        {"GET /v1/access/issuers", {bare_path}},
        {"GET /v1/access/issuers/{name}", {{"/v1/access/issuers/hidden"}}},
        {"PUT /v1/access/issuers/{name}", {{"/v1/access/issuers/new@n", issuer_body("owner")}}},
        {"DELETE /v1/access/issuers/{name}", {{"/v1/access/issuers/hidden"}}},
        {"GET /v1/status", {bare_path}},
        {"GET /v1/health", {bare_path}},
        {"GET /livez", {bare_path, {"/livez?verbose"}}},
        {"GET /readyz", {bare_path, {"/readyz?verbose"}}},
        {"GET /metrics", {bare_path}},
        {"GET /openapi.yaml", {bare_path}},
        {"GET /openapi.json", {bare_path}},
        {"GET /", {bare_path}},
        {"GET /page/{file}", {{"/page/gavel.css"}}}};
}

// Consul's reads block if they name an index that has not been reached.
std::vector<Way> with_blocking(const std::vector<std::string>& targets) {
    std::vector<Way> ways;
    for (const std::string& target : targets) {
        const char* separator = !target.contains('?') ? "?" : "&";
        ways.insert(ways.end(), {{target}, {target + separator + "index=999999&wait=1m"}});
    }
    return ways;
}

Ways consul_ways() {
    const auto transaction = [](const std::string& operation) {
        return Way{"", R"([{"KV":{)" + operation + "}}]"};
    };
    const Way no_acl{"/v1/acl/tokens", "", 401};
    const Way remove_peer{"", R"({"Node":"n2"})", 400};
    return {{"GET /v1/kv/{key}",
             with_blocking({"/v1/kv/t/key", "/v1/kv/t/?recurse", "/v1/kv/t/?keys"})},
            {"PUT /v1/kv/{key}",
             {{"/v1/kv/t/new@n", "1"},
              {"/v1/kv/t/new@n?acquire=@consul", "1"},
              {"/v1/kv/t/held?release=@consul"}}},
            {"DELETE /v1/kv/{key}", {{"/v1/kv/t/key"}, {"/v1/kv/t/?recurse"}}},
            {"PUT /v1/txn",
             {transaction(R"("Verb":"set","Key":"t/new@n")"),
              transaction(R"("Verb":"lock","Key":"t/new@n","Session":"@consul")"),
              transaction(R"("Verb":"get-tree","Key":"t/")")}},
            {"PUT /v1/session/create", {{"", R"({"Name":"a session with a long name @n"})"}}},
            {"PUT /v1/session/renew/{id}", {{"/v1/session/renew/@consul"}}},
            {"PUT /v1/session/destroy/{id}", {{"/v1/session/destroy/@consul"}}},
            {"GET /v1/session/info/{id}", with_blocking({"/v1/session/info/@consul"})},
            {"GET /v1/session/list", with_blocking({"/v1/session/list"})},
            {"GET /v1/session/node/{node}", with_blocking({"/v1/session/node/n1"})},
            {"GET /v1/status/leader", {bare_path}},
            {"GET /v1/status/peers", {bare_path}},
            {"GET /v1/agent/self", {bare_path}},
            {"GET /v1/agent/members", {bare_path}},
            {"GET /v1/catalog/nodes", with_blocking({"/v1/catalog/nodes"})},
            {"GET /v1/catalog/datacenters", {bare_path}},
            {"PUT /v1/catalog/register", {{"", R"({"Node":"n1","Address":"127.0.0.1"})"}}},
            {"PUT /v1/catalog/deregister", {{"", R"({"Node":"db"})"}, remove_peer}},
            {"GET /v1/health/node/{node}", with_blocking({"/v1/health/node/n1"})},
            {"GET /v1/operator/raft/configuration", {bare_path}},
            {"GET /v1/agent/services", {bare_path}},
            {"GET /v1/agent/checks", {bare_path}},
            {"PUT /v1/agent/service/register",
             {{"", R"({"Name":"new@n"})"}, {"", R"({"Name":"new@n","Check":{"TTL":"1m"}})"}}},
            {"PUT /v1/agent/service/deregister/{id}", {{"/v1/agent/service/deregister/db"}}},
            {"PUT /v1/agent/check/register", {{"", R"({"Name":"new@n","TTL":"1m"})"}}},
            {"PUT /v1/agent/check/deregister/{id}", {{"/v1/agent/check/deregister/service:db"}}},
            {"PUT /v1/agent/check/pass/{id}", {{"/v1/agent/check/pass/service:db"}}},
            {"PUT /v1/agent/check/warn/{id}", {{"/v1/agent/check/warn/service:db"}}},
            {"PUT /v1/agent/check/fail/{id}", {{"/v1/agent/check/fail/service:db"}}},
            {"PUT /v1/agent/check/update/{id}",
             {{"/v1/agent/check/update/service:db", R"({"Status":"passing"})"}}},
            {"GET /v1/acl/{rest}", {no_acl}},
            {"PUT /v1/acl/{rest}", {no_acl}},
            {"POST /v1/acl/{rest}", {no_acl}},
            {"DELETE /v1/acl/{rest}", {no_acl}},
            {"GET /v1/snapshot", {{"", "", 400}}},
            {"PUT /v1/snapshot", {{"", "", 400}}},
            {"GET /", {bare_path}}};
}

void add_requests(std::span<const Route> table, Ways ways, bool speaks_consul,
                  std::vector<TenantRequest>& requests) {
    for (const Route& route : table) {
        const std::string name = std::string(to_string(route.method)) + ' ' + route.template_text();
        EXPECT_FALSE(ways[name].empty()) << "add the requests of " << name << " to " << __FILE__;
        for (const Way& way : ways[name]) {
            requests.push_back({&route, speaks_consul,
                                way.target.empty() ? std::string(route.path) : way.target, way.body,
                                way.status, way.headers});
        }
        ways.erase(name);
    }
    for (const auto& [name, unused] : ways) ADD_FAILURE() << name << " is not a route";
}

}  // namespace

std::vector<TenantRequest> tenant_requests() {
    Ways native = native_data_ways();
    native.merge(native_administration_ways());
    std::vector<TenantRequest> requests;
    add_requests(routes(), std::move(native), false, requests);
    add_requests(consul::routes(), consul_ways(), true, requests);
    return requests;
}

}  // namespace gavel::api::testing
