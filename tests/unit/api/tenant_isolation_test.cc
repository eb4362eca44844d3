// These tests are generated from the route tables of both APIs and from tenant_requests.cc.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "tests/unit/api/desk.h"
#include "tests/unit/api/sample_issuer.h"
#include "tests/unit/api/tenant_requests.h"

namespace gavel::api {
namespace {

using statemachine::Allowance;
using statemachine::Realm;
using testing::TenantRequest;

// Amounts of shared resources, by the names of the limits where there are any.
using SharedUse = std::map<std::string, std::int64_t>;

statemachine::Policy policy_for_prefix(const std::string& name, const std::string& prefix) {
    statemachine::Policy policy{.name = name};
    for (const Realm realm : {Realm::config, Realm::locks}) {
        const auto all = statemachine::verbs_of(realm);
        const auto verbs = prefix.empty() ? all : all & ~statemachine::verb::backup;
        policy.rules.push_back({realm, prefix, static_cast<statemachine::Verbs>(verbs)});
    }
    return policy;
}

// A member whose identities are "owner", "neighbour" with rights under "other/", and "nobody"
// without any. Two such members have the same tokens.
class SharedMember {
public:
    explicit SharedMember(std::vector<statemachine::Member> members =
                              {testing::a_member(1), testing::a_member(2),
                               testing::a_member(3, statemachine::Role::learner)})
        : desk({}, {}, std::move(members)) {
        desk.change_access(statemachine::EnableAccess{.is_closed = true});
        add_identity("owner", {.name = "owner", .is_operator = true});
        add_identity("neighbour", policy_for_prefix("neighbour", "other/"));
        add_identity("nobody", {.name = "nobody"});
        // The last operator could not rotate its token or give up its rights.
        add_identity("admin", {.name = "admin", .is_operator = true});
    }

    // Gives the owner one of everything. No other caller may ever see the word "hidden".
    void populate() {
        set_up(Method::put, "/v1/config/t/key", "hidden");
        names["@deleted"] =
            set_up(Method::put, "/v1/config/t/deleted", "hidden")["revision"].dump();
        set_up(Method::remove, "/v1/config/t/deleted");
        names["@own"] = set_up(Method::post, "/v1/sessions", R"({"name":"hidden"})")["id"];
        set_up(Method::put, "/v1/locks/t/lock", R"({"session":"@own","metadata":{"hidden":1}})");
        set_up(Method::put, "/v1/locks/t/busy?ttl=1m");
        set_up(Method::put, "/v1/locks/t/job", R"({"session":"@own","once":"hidden"})");
        set_up(Method::remove, "/v1/locks/t/job?session=@own&exit_code=0");
        set_up(Method::put, "/v1/schemas/t/typed/", R"({"title":"hidden"})");
        set_up(Method::put, "/v1/tags/hidden?prefix=t/");
        set_up(Method::put, "/v1/quotas/t/", R"({"keys":999})");
        set_up(Method::put, "/v1/access/policies/hidden", R"({"rules":[{"members":"read"}]})");
        set_up(Method::put, "/v1/access/identities/hidden", R"({"certificates":["cn:hidden"]})");
        set_up(Method::put, "/v1/access/issuers/hidden", testing::issuer_body("owner"));
        desk.change_access(statemachine::AddToken{0xff, std::string(32, 'd'), "hidden"});
        names["@consul"] =
            set_up(Method::put, "/v1/session/create", R"({"Name":"hidden"})", true)["ID"];
        set_up(Method::put, "/v1/kv/t/held?acquire=@consul", "hidden", true);
        set_up(Method::put, "/v1/agent/service/register",
               R"({"ID":"db","Name":"hidden","Check":{"TTL":"1m"}})", true);
    }

    // Sends a request of the owner, which must succeed.
    nlohmann::json set_up(Method method, const std::string& target, const std::string& body = "",
                          bool speaks_consul = false) {
        desk.speaks_consul = speaks_consul;
        const auto call = desk.ask(method, expand(target), expand(body),
                                   {{"authorization", "Bearer " + tokens_.at("owner")}});
        EXPECT_THAT(call->status(), ::testing::AnyOf(200U, 201U)) << target;
        return call->answer.value().content().empty() ? nlohmann::json() : call->json();
    }

    // An empty caller is anonymous.
    std::shared_ptr<testing::FakeCall> ask(const TenantRequest& request, const std::string& caller,
                                           std::vector<Header> headers = {}) {
        headers.insert(headers.end(), request.headers.begin(), request.headers.end());
        if (!caller.empty()) headers.push_back({"authorization", "Bearer " + tokens_.at(caller)});
        names["@n"] = std::to_string(++requests_ + 10);
        if (request.body == "@jwt") names["@jwt"] = testing::sign_in_body(names["@n"]);
        desk.speaks_consul = request.speaks_consul;
        return calls_.emplace_back(desk.ask(request.route->method, expand(request.target),
                                            expand(request.body), std::move(headers)));
    }

    // The owner is an operator only if the route needs one.
    void restrict_owner(const Route& route, const Allowance& allowance) {
        auto policy = policy_for_prefix("owner", "");
        policy.rules.push_back({Realm::members, "", statemachine::verbs_of(Realm::members)});
        policy.is_operator = route.right.kind == statemachine::Permission::Kind::operators;
        policy.allowance = allowance;
        desk.change_access(statemachine::SetPolicy{std::move(policy)});
    }

    // This counts in the shared tables themselves where it can, and not in an identity's account.
    SharedUse use() {
        SharedUse use{{"submissions", std::ssize(desk.gateway.submissions)}};
        const auto add = [&](const char* name, std::uint64_t amount) {
            use[name] += static_cast<std::int64_t>(amount);
        };
        desk.gateway.read({.stale = true}, [&](const statemachine::Machine* state, auto) {
            add("keys", state->key_count());
            add("sessions", state->sessions().size());
            add("waits", state->waiters().size());
            add("idempotency_keys", state->deduplication_use().plain_keys);
            add("clients", state->deduplication_use().clients);
            for (const auto& [id, session] : state->sessions())
                add("locks", state->held_count_of(id) + state->waited_for_count_of(id));
            for (const auto& key : state->keys("", "", 999))
                add("locks", key->marks.holder != 0 ? 1 : 0);
            for (const auto& [name, identity] : state->access()->identities) {
                add("lock_bytes", state->usage_of(identity->id).lock_bytes);
                add("lock_delays", state->usage_of(identity->id).lock_delays);
                add("tokens", state->access()->token_count(identity->id));
                add("registrations", desk.agent.count_of(identity->id));
            }
        });
        add("watches", desk.watches.taken());
        add("open requests", desk.waits.taken());
        add("backups", desk.backups.taken());
        add("streams", desk.watches.taken() + desk.waits.taken());
        return use;
    }

    // Returns the resources whose use has grown.
    SharedUse growth_since(SharedUse before) {
        SharedUse growth;
        for (const auto& [name, amount] : use()) {
            if (amount > before[name]) growth[name] = amount - before[name];
        }
        return growth;
    }

    testing::Desk desk;
    std::map<std::string, std::string> names{};

private:
    void add_identity(const std::string& name, statemachine::Policy policy) {
        desk.change_access(statemachine::SetPolicy{std::move(policy)});
        desk.change_access(statemachine::SetIdentity{{name, {name}}});
        const std::string token =
            "gavel_" + hex(std::uint64_t{tokens_.size() + 1}) + '_' + std::string(48, 'a');
        const auto proof = tls::digest_token(token).value();
        desk.change_access(
            statemachine::AddToken{proof.id, std::string(proof.digest_text()), name});
        tokens_[name] = token;
    }

    std::string expand(std::string text) const {
        for (const auto& [name, value] : names) {
            for (auto at = text.find(name); at != std::string::npos; at = text.find(name, at))
                text.replace(at, name.size(), value);
        }
        return text;
    }

    std::map<std::string, std::string> tokens_{};
    std::vector<std::shared_ptr<testing::FakeCall>> calls_{};  // Their clients stay connected.
    int requests_ = 0;
};

std::string request_line(const TenantRequest& request) {
    return std::string(request.speaks_consul ? "Consul: " : "") +
           std::string(to_string(request.route->method)) + ' ' + request.target + ' ' +
           request.body;
}

std::string everything_sent(const testing::FakeCall& call) {
    if (!call.answer) return "no response yet";
    return std::to_string(call.status()) + '\n' + call.answer->fields +
           std::string(call.answer->content()) + call.stream;
}

// Any identity may know the cluster's revision, and when any key or session last changed.
void align_revisions(SharedMember& one, SharedMember& other) {
    const auto latest = std::max(one.desk.gateway.applied(), other.desk.gateway.applied());
    for (SharedMember* member : {&one, &other}) {
        member->desk.gateway.skip_slots(latest - member->desk.gateway.applied());
        member->set_up(Method::put, "/v1/config/elsewhere", "1");
        member->set_up(Method::put, "/v1/session/create", "", true);
    }
}

// An owner needs no right to use its session, so any caller can tell whether a session ID exists.
bool may_reveal_that_a_session_exists(const Route& route) {
    return route.right.mode == RouteRight::Mode::releases || route.path == "/v1/sessions/";
}

// Sends each request as a caller without rights on it, to a member with the owner's data and with
// peers, and to one with neither. The caller learns nothing if it cannot tell them apart.
void expect_to_learn_nothing(const std::string& caller) {
    SharedMember full;
    SharedMember empty({testing::a_member(1)});
    full.populate();
    empty.names = full.names;
    if (!caller.empty()) align_revisions(full, empty);
    for (const TenantRequest& request : testing::tenant_requests()) {
        if (request.body == "@jwt") continue;  // A valid JWT is a credential.
        SCOPED_TRACE(request_line(request));

        const auto with_data = full.ask(request, caller);
        const auto without = empty.ask(request, caller);

        if (may_reveal_that_a_session_exists(*request.route)) {
            EXPECT_GE(with_data->status(), 400U);
            EXPECT_THAT(everything_sent(*with_data),
                        ::testing::Not(::testing::HasSubstr("hidden")));
            if (!caller.empty()) align_revisions(full, empty);
        } else if (request.target == "/v1/access/rotate") {
            EXPECT_EQ(with_data->status(), without->status());  // The new token is random.
        } else {
            EXPECT_EQ(everything_sent(*with_data), everything_sent(*without));
        }
    }
}

TEST(TenantIsolation, AnAnonymousCallerLearnsNothing) { expect_to_learn_nothing(""); }

TEST(TenantIsolation, AnIdentityWithoutRightsLearnsOnlyTheRevision) {
    expect_to_learn_nothing("nobody");
}

TEST(TenantIsolation, ANeighbourLearnsOnlyTheRevision) { expect_to_learn_nothing("neighbour"); }

TEST(TenantIsolation, ACallerWithoutRightsHoldsNothing) {
    SharedMember member;
    member.populate();
    for (const TenantRequest& request : testing::tenant_requests()) {
        for (const std::string caller : {"", "nobody"}) {
            // A valid JWT is a credential, and every identity may rotate its token.
            if (request.body == "@jwt" ||
                (request.target == "/v1/access/rotate" && !caller.empty()))
                continue;
            SCOPED_TRACE(request_line(request) + " as '" + caller + "'");
            const SharedUse before = member.use();

            const auto call = member.ask(request, caller, {{"idempotency-key", "k"}});

            EXPECT_TRUE(call->answer && !call->streaming);
            EXPECT_EQ(member.use(), before);
        }
    }
}

// Returns what a route must declare if one of its requests has grown the use of these resources.
Consumption consumption_of(const SharedUse& growth, const Route& route) {
    const bool is_lock_route = route.path.starts_with("/v1/locks");
    const std::map<std::string, Consumption> declarations{
        {"submissions", consumes::write},
        {"keys", consumes::keys},
        {"sessions", consumes::sessions},
        {"locks", consumes::locks},
        {"waits", consumes::locks},
        {"lock_delays", consumes::locks},
        {"tokens", consumes::tokens},
        {"registrations", consumes::registrations},
        {"watches", consumes::stream},
        {"backups", consumes::backup},
        {"open requests", is_lock_route ? consumes::lock_request : consumes::poll}};
    Consumption found = consumes::nothing;
    for (const auto& [name, declaration] : declarations) {
        if (growth.contains(name)) found = found | declaration;
    }
    return found;
}

// A declaration that no request confirms would leave the next test without a way to reach a limit.
TEST(TenantIsolation, ARouteConsumesExactlyWhatItDeclares) {
    std::map<const Route*, Consumption> confirmed;
    for (const TenantRequest& request : testing::tenant_requests()) {
        SCOPED_TRACE(request_line(request));
        SharedMember member;
        member.populate();
        const SharedUse before = member.use();

        const auto call = member.ask(request, "owner");

        const SharedUse growth = member.growth_since(before);
        const Consumption found = consumption_of(growth, *request.route);
        EXPECT_TRUE(request.route->consumes.includes(found)) << ::testing::PrintToString(growth);
        EXPECT_EQ(call->status() < 400 ? 0 : call->status(), request.status)
            << everything_sent(*call);
        if (!call->answer || call->streaming) {
            EXPECT_TRUE(growth.contains("streams") || growth.contains("backups"))
                << "it stays open without a slot";
        }
        // Some writes are made only in states that this test does not set up.
        Consumption& all = confirmed.try_emplace(request.route, consumes::write).first->second;
        all = all | found;
    }
    for (const auto& [route, found] : confirmed)
        EXPECT_TRUE(found.includes(route->consumes)) << route->template_text();
}

struct LimitCase {
    std::string name{};
    std::uint64_t Allowance::* limit{};
    std::vector<Consumption> taken_by{};
    std::int64_t room = 2;
};

std::vector<Header> headers_that_consume(const std::string& limit, int attempt) {
    const std::string unique = std::string(16, 'c') + std::to_string(attempt);
    if (limit == "clients") return {{"idempotency-key", "gavel-seq." + unique + ".1.0"}};
    if (limit == "idempotency_keys") return {{"idempotency-key", unique}};
    return {};
}

// Leaves the owner some room below the limit, and repeats the request more often than fits.
void expect_to_stay_within(const LimitCase& each, const TenantRequest& request) {
    SCOPED_TRACE(request_line(request) + " with a limit on " + each.name);
    SharedMember member;
    member.populate();
    const auto used =
        member.ask({&routes().front(), false, "/v1/access"}, "owner")->json()["usage"];
    Allowance allowance;
    allowance.*each.limit =
        used.at(each.name).get<std::uint64_t>() + static_cast<std::uint64_t>(each.room);
    member.restrict_owner(*request.route, allowance);
    const SharedUse before = member.use();

    for (int attempt = 0; attempt < 6; ++attempt)
        member.ask(request, "owner", headers_that_consume(each.name, attempt));

    // Releases and access changes may use twice the limit on idempotency keys.
    const std::int64_t factor = each.name == "idempotency_keys" ? 2 : 1;
    EXPECT_LE(member.growth_since(before)[each.name], each.room * factor);
}

TEST(TenantIsolation, NoRequestEscapesALimitOfItsIdentity) {
    const std::vector<LimitCase> cases{
        {"sessions", &Allowance::sessions, {consumes::sessions}},
        {"locks", &Allowance::locks, {consumes::locks}},
        {"waits", &Allowance::waits, {consumes::locks}},
        {"lock_bytes", &Allowance::lock_bytes, {consumes::sessions, consumes::locks}, 20},
        {"lock_delays", &Allowance::lock_delays, {consumes::locks}},
        {"idempotency_keys", &Allowance::idempotency_keys, {consumes::write}},
        {"clients", &Allowance::clients, {consumes::write}},
        {"tokens", &Allowance::tokens, {consumes::tokens}},
        {"streams", &Allowance::streams, {consumes::stream, consumes::poll}},
        {"registrations", &Allowance::registrations, {consumes::registrations}}};
    ASSERT_EQ(cases.size() + 1, sizeof(Allowance) / sizeof(std::uint64_t)) << "all but the rate";
    for (const TenantRequest& request : testing::tenant_requests()) {
        const auto is_declared = [&](Consumption one) {
            return request.route->consumes.includes(one);
        };
        for (const LimitCase& each : cases) {
            if (std::ranges::any_of(each.taken_by, is_declared))
                expect_to_stay_within(each, request);
        }
    }
}

// Requests that repeat one another share a place in the queue, so `waits` alone would not bound
// them.
TEST(TenantIsolation, AnIdentityHasAtMostTwoOpenLockRequestsForEachPlaceInAQueue) {
    for (const TenantRequest& request : testing::tenant_requests()) {
        if (!request.route->consumes.includes(consumes::lock_request)) continue;
        SCOPED_TRACE(request_line(request));
        SharedMember member;
        member.populate();
        member.restrict_owner(*request.route, {.waits = 1});
        member.desk.gateway.hold_submits = true;

        for (int attempt = 0; attempt < 4; ++attempt)
            member.ask(request, "owner", {{"idempotency-key", "k"}});

        const bool waits = (request.target + request.body).contains("wait");
        EXPECT_EQ(member.desk.waits.taken(), waits ? 2U : 0U);
    }
}

TEST(TenantIsolation, TheRateLimitCoversAllRoutesButThoseForReleasesOperatorsAndThePublic) {
    SharedMember member;
    member.populate();
    member.restrict_owner(routes().front(), {.rate = 1});
    for (const TenantRequest& request : testing::tenant_requests()) {
        const RouteRight& right = request.route->right;
        if (right.mode == RouteRight::Mode::releases || right.mode == RouteRight::Mode::open ||
            right.kind == statemachine::Permission::Kind::operators)
            continue;
        // A second may end between two requests, but not between each two of three.
        const auto is_limited = [&] {
            return member.ask(request, "owner")->auth.denial_reason.contains("requests a second");
        };
        EXPECT_TRUE(is_limited() || is_limited() || is_limited()) << request_line(request);
    }
}

TEST(TenantIsolation, OperatorsHaveAReserveOfSlotsOnAFullMember) {
    for (const TenantRequest& request : testing::tenant_requests()) {
        const Consumption declared = request.route->consumes;
        if (!declared.includes(consumes::stream) && !declared.includes(consumes::poll) &&
            !declared.includes(consumes::lock_request))
            continue;
        SCOPED_TRACE(request_line(request));
        SharedMember member;
        member.populate();
        member.desk.waits = Places(0);
        member.desk.watches = Places(0);
        const SharedUse before = member.use();
        const auto of_operator = member.ask(request, "owner");
        EXPECT_LT(of_operator->status(), 400U);
        if (of_operator->answer && !of_operator->streaming) continue;

        member.restrict_owner(*request.route, {});
        EXPECT_GE(member.ask(request, "owner")->status(), 500U);
        EXPECT_EQ(member.growth_since(before)["streams"], 1);
    }
}

}  // namespace
}  // namespace gavel::api
