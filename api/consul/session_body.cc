#include "api/consul/session_body.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "api/consul/go_json.h"
#include "api/consul/go_text.h"
#include "api/consul/nodes.h"
#include "api/consul/registrant.h"
#include "api/consul/request.h"

namespace gavel::api::consul {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

constexpr std::chrono::seconds lock_delay_default{15};
// Consul accepts any lock-delay, but waits no longer than this.
constexpr std::chrono::seconds effective_lock_delay_max{60};
constexpr std::chrono::hours session_ttl_max{24};

nanoseconds parse_lock_delay(GoObject& body) {
    const JsonField* field = body.find("LockDelay");
    if (field == nullptr) return lock_delay_default;
    nanoseconds delay{};
    if (field->kind == JsonField::Kind::text) {
        const auto parsed = parse_go_duration(field->text);
        parsed ? void(delay = *parsed) : body.fail(parsed.error().why);
    } else {
        double number = 0;
        const auto read = std::from_chars(field->raw.begin(), field->raw.end(), number);
        if (read.ec != std::errc{} || number < -1e9 || number > 9e18) {
            body.fail("LockDelay must be a duration or a number within the valid range");
            return {};
        }
        delay = nanoseconds(static_cast<std::int64_t>(number));
        // Such a small number means seconds, because no client wants so few nanoseconds.
        if (delay.count() < 1'000) delay = std::chrono::seconds(delay.count());
    }
    return delay;
}

// Returns the node checks and service checks that the body names.
std::vector<std::string> parse_session_checks(GoObject& body) {
    std::vector<std::string> checks;
    for (const char* name : {"Checks", "NodeChecks"}) {
        for (const JsonField& check : body.list(name, JsonField::Kind::text, "types.CheckID"))
            checks.push_back(check.text);
    }
    if (!body.contains("Checks") && !body.contains("NodeChecks")) checks.emplace_back("serfHealth");
    for (const JsonField& check :
         body.list("ServiceChecks", JsonField::Kind::object, "structs.ServiceCheck")) {
        GoObject named(check.raw, "structs.ServiceCheck", "ServiceCheck.ServiceChecks");
        checks.push_back(named.text("ID").value_or(""));
        if (named.error()) body.fail(*named.error());
    }
    return checks;
}

// Returns twice the TTL, because clients rely on that grace period. The result is 0 without a TTL.
Result<milliseconds, ErrorReply> parse_session_lifetime(const std::string& ttl,
                                                        std::chrono::seconds ttl_min) {
    if (ttl.empty()) return milliseconds(0);
    const auto parsed = parse_go_duration(ttl);
    if (!parsed) return ErrorReply{500, "Session TTL '" + ttl + "' invalid: " + parsed.error().why};
    if (parsed->count() != 0 && (*parsed < ttl_min || *parsed > session_ttl_max)) {
        return ErrorReply{500, "Invalid Session TTL '" + std::to_string(parsed->count()) +
                                   "', must be between [" + format_go_duration(ttl_min) + '=' +
                                   format_go_duration(session_ttl_max) + ']'};
    }
    return std::chrono::ceil<milliseconds>(2 * *parsed);
}

ErrorReply reject_session_check(const Call& call, const std::string& check) {
    if (!call.services.agent.has_check(prepare_registrant(call), check))
        return {500, "Missing check '" + check + "' registration"};
    return {500, "Gavel does not support binding a session to check '" + check +
                     "'; use serfHealth or a session TTL"};
}

std::optional<ErrorReply> bind_to_node(const Call& call, statemachine::ConsulTerms& terms,
                                       const std::vector<std::string>& checks,
                                       const core::Status& status) {
    const auto node = std::ranges::find_if(
        status.members, [name = lower(terms.node)](const core::MemberView& view) {
            return view.member.name == name;
        });
    if (node == status.members.end()) return ErrorReply{500, "Missing node registration"};
    for (const std::string& check : checks) {
        if (check != "serfHealth") return reject_session_check(call, check);
        if (!is_alive(status, *node))
            return ErrorReply{500, "Check 'serfHealth' is in critical state"};
        terms.member = node->member.id;
    }
    return std::nullopt;
}

}  // namespace

Result<statemachine::OpenSession, ErrorReply> parse_session_body(const Call& call,
                                                                 const core::Status& status) {
    const std::string& text = call.request.body;
    GoObject body(text.empty() ? std::string_view("{}") : text,
                  "struct { LockDelay interface {}; *structs.Alias }", "");
    statemachine::OpenSession command{.name = body.text("Name").value_or("")};
    const std::string behavior = body.text("Behavior").value_or("");
    const nanoseconds delay = parse_lock_delay(body);
    statemachine::ConsulTerms terms{.node = body.text("Node").value_or(status.name),
                                    .deletes_keys = behavior == "delete",
                                    .ttl = body.text("TTL").value_or(""),
                                    .lock_delay_ns = delay.count()};
    const auto checks = parse_session_checks(body);
    if (std::max(command.name.size(), terms.ttl.size()) > statemachine::label_bytes_max)
        body.fail("Name and TTL must not exceed 256 bytes each");
    if (body.error()) return ErrorReply{400, "Request decode failed: " + *body.error()};
    if (auto error = check_datacenter(call)) return *std::move(error);

    if (terms.node.empty()) return ErrorReply{500, "Must provide Node"};
    if (!behavior.empty() && behavior != "release" && behavior != "delete")
        return ErrorReply{500, "Invalid Behavior setting '" + behavior + "'"};
    const auto lifetime =
        parse_session_lifetime(terms.ttl, call.services.options.consul.session_ttl_min);
    if (!lifetime) return lifetime.error();
    if (auto error = bind_to_node(call, terms, checks, status)) return *std::move(error);

    command.ttl = lifetime->count();
    command.lock_delay = std::chrono::ceil<milliseconds>(
                             std::clamp<nanoseconds>(delay, {}, effective_lock_delay_max))
                             .count();
    command.consul = std::move(terms);
    return command;
}

}  // namespace gavel::api::consul
