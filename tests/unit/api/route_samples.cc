#include "tests/unit/api/route_samples.h"

#include <array>
#include <string_view>
#include <utility>

#include "tests/unit/api/sample_issuer.h"

namespace gavel::api::testing {
namespace {

std::string body_for(const Route& route, std::string_view path) {
    // The first that the path begins with.
    constexpr std::array<std::pair<std::string_view, const char*>, 13> bodies{
        {{"/v1/locks/", R"({"session":"s1"})"},
         {"/v1/locks", R"({"session":"s1","locks":[{"name":"a"}]})"},
         {"/v1/transactions", R"({"then":[{"put":{"key":"a","value":1}}]})"},
         {"/v1/rollback", R"({"key":"a","to_revision":0})"},
         {"/v1/quotas", R"({"keys":1})"},
         {"/v1/schemas", "{}"},
         {"/v1/members/", R"({"peer_address":"db1:7500"})"},
         {"/v1/members", R"({"name":"n3","peer_address":"db3:7500"})"},
         {"/v1/access/tokens", R"({"identity":"s1"})"},
         {"/v1/access/invitations", R"({"name":"n3"})"},
         {"/v1/access/policies", R"({"rules":[{"members":"read"}]})"},
         {"/v1/access/identities", R"({"certificates":["cn:s1"]})"},
         {"/v1/access", "{}"}}};
    if (!route.takes_body) return {};
    if (path == "/v1/members" && route.method == Method::put) return R"({"voters":[1]})";
    if (path == "/v1/watch") return R"({"prefixes":[""]})";
    if (path == "/v1/apply") return R"({"prefix":"a/","keys":[{"key":"a","value":"1"}]})";
    if (path == "/v1/batch") return "GET /v1/config/a HTTP/1.1\r\n\r\n";
    if (path == "/v1/access/sign-in") return sign_in_body("s1");
    if (path.starts_with("/v1/access/issuers")) return issuer_body("s-${sub}");
    for (const auto& [beginning, body] : bodies) {
        if (path.starts_with(beginning)) return body;
    }
    return {};
}

}  // namespace

RouteSample sample_of(const Route& route) {
    const std::string path = route.template_text();
    auto target = path.substr(0, path.find('{'));
    const bool members = path.starts_with("/v1/members");
    const std::string name = members                                 ? "1"
                             : path.starts_with("/v1/access/tokens") ? "00000000000000ff"
                                                                     : "s1";
    if (target != path) target += name + std::string(route.tail);
    if (members && route.method != Method::get) target += "?force";
    if (path == "/page/{file}") target = "/page/gavel.css";
    if (!route.takes_body && (path == "/v1/watch" || path == "/v1/events")) target += "?prefix=";
    if (path == "/v1/revision") target += "?at=0";
    if (path == "/v1/diff") target += "?from=0";
    if (path == "/v1/tags/{name}") target += "?prefix=a/";
    if (path == "/v1/history") target += "?key=a";
    if (path == "/v1/access/can") target += "?identity=anonymous&realm=config&verb=read";
    if (route.method == Method::remove && path.starts_with("/v1/locks")) target += "?token=1";
    return {target, body_for(route, path)};
}

}  // namespace gavel::api::testing
