#include "api/consul/session_body.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "api/consul/go_json.h"
#include "api/consul/go_text.h"
#include "api/consul/nodes.h"
#include "api/consul/wishes.h"

namespace gavel::api::consul {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

constexpr std::chrono::seconds lock_delay_default{15};
// Consul takes any, and waits no longer than this.
constexpr std::chrono::seconds lock_delay_kept_max{60};
constexpr std::chrono::hours session_ttl_max{24};

nanoseconds lock_delay_in(GoObject& body) {
    const JsonField* field = body.find("LockDelay");
    if (field == nullptr) return lock_delay_default;
    nanoseconds delay{};
    if (field->kind == JsonField::Kind::text) {
        const auto given = parse_go_duration(field->text);
        given ? void(delay = *given) : body.fail(given.error().why);
    } else {
        double number = 0;
        const auto read = std::from_chars(field->raw.begin(), field->raw.end(), number);
        if (read.ec != std::errc{} || number < -1e9 || number > 9e18) {
            body.fail("LockDelay must be a duration or a number within the valid range");
            return {};
        }
        delay = nanoseconds(static_cast<std::int64_t>(number));
        // No client means so few nanoseconds.
        if (delay.count() < 1'000) delay = std::chrono::seconds(delay.count());
    }
    return delay;
}

// Of the node and of services, as far as they are named.
std::vector<std::string> checks_in(GoObject& body) {
    std::vector<std::string> checks;
    for (const char* name : {"Checks", "NodeChecks"}) {
        for (const JsonField& check : body.list(name, JsonField::Kind::text, "types.CheckID"))
            checks.push_back(check.text);
    }
    if (!body.mentions("Checks") && !body.mentions("NodeChecks")) checks.emplace_back("serfHealth");
    for (const JsonField& check :
         body.list("ServiceChecks", JsonField::Kind::object, "structs.ServiceCheck")) {
        GoObject named(check.raw, "structs.ServiceCheck", "ServiceCheck.ServiceChecks");
        checks.push_back(named.text("ID").value_or(""));
        if (named.fault()) body.fail(*named.fault());
    }
    return checks;
}

// Twice the TTL: clients count on that. 0: there is none.
Result<milliseconds, Refusal> life_of(const std::string& ttl, std::chrono::seconds least) {
    if (ttl.empty()) return milliseconds(0);
    const auto given = parse_go_duration(ttl);
    if (!given) return Refusal{500, "Session TTL '" + ttl + "' invalid: " + given.error().why};
    if (given->count() != 0 && (*given < least || *given > session_ttl_max)) {
        return Refusal{500, "Invalid Session TTL '" + std::to_string(given->count()) +
                                "', must be between [" + format_go_duration(least) + '=' +
                                format_go_duration(session_ttl_max) + ']'};
    }
    return std::chrono::ceil<milliseconds>(2 * *given);
}

std::optional<Refusal> tie_to_node(statemachine::ConsulTerms& terms,
                                   const std::vector<std::string>& checks,
                                   const core::Status& status) {
    const auto node = std::ranges::find_if(
        status.members, [name = lower(terms.node)](const core::MemberView& view) {
            return view.member.name == name;
        });
    if (node == status.members.end()) return Refusal{500, "Missing node registration"};
    for (const std::string& check : checks) {
        if (check != "serfHealth")
            return Refusal{500, "Missing check '" + check + "' registration"};
        if (!is_alive(status, *node))
            return Refusal{500, "Check 'serfHealth' is in critical state"};
        terms.member = node->member.id;
    }
    return std::nullopt;
}

}  // namespace

Result<statemachine::OpenSession, Refusal> read_session(const Call& call,
                                                        const core::Status& status) {
    const std::string& text = call.request.body;
    GoObject body(text.empty() ? std::string_view("{}") : text,
                  "struct { LockDelay interface {}; *structs.Alias }", "");
    statemachine::OpenSession command{.name = body.text("Name").value_or("")};
    const std::string behavior = body.text("Behavior").value_or("");
    const nanoseconds delay = lock_delay_in(body);
    statemachine::ConsulTerms terms{.node = body.text("Node").value_or(status.name),
                                    .deletes_keys = behavior == "delete",
                                    .ttl = body.text("TTL").value_or(""),
                                    .lock_delay_ns = delay.count()};
    const auto checks = checks_in(body);
    if (std::max(command.name.size(), terms.ttl.size()) > statemachine::label_bytes_max)
        body.fail("Name and TTL must not exceed 256 bytes each");
    if (body.fault()) return Refusal{400, "Request decode failed: " + *body.fault()};
    if (auto refusal = other_datacenter(call)) return *std::move(refusal);

    if (terms.node.empty()) return Refusal{500, "Must provide Node"};
    if (!behavior.empty() && behavior != "release" && behavior != "delete")
        return Refusal{500, "Invalid Behavior setting '" + behavior + "'"};
    const auto life = life_of(terms.ttl, call.services.options.consul.session_ttl_min);
    if (!life) return life.error();
    if (auto refusal = tie_to_node(terms, checks, status)) return *std::move(refusal);

    command.ttl = life->count();
    command.lock_delay =
        std::chrono::ceil<milliseconds>(std::clamp<nanoseconds>(delay, {}, lock_delay_kept_max))
            .count();
    command.consul = std::move(terms);
    return command;
}

}  // namespace gavel::api::consul
