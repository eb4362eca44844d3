// Access control: the switch, who calls, and what somebody may do.

#include <string>
#include <utility>

#include "api/access/documents.h"
#include "api/access/words.h"
#include "api/access_alarms.h"
#include "api/resources/resources.h"
#include "base/address.h"

namespace gavel::api {
namespace {

Response switched_on(const Call& call, const core::Executed& executed) {
    const auto* changed = std::get_if<statemachine::AccessChanged>(&executed.outcome);
    if (changed == nullptr) return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.open('{').flag("enabled", true).flag("changed", changed->created);
    return json_response(200, json.number("revision", executed.revision).close('}').take());
}

struct RightAsked {
    std::optional<std::string> identity{};  // None: the caller.
    statemachine::Need need{};
};

Result<RightAsked, Problem> parse_right_asked(const Call& call) {
    using statemachine::Need;
    RightAsked asked;
    if (const auto* identity = call.parameters.find("identity")) {
        if (const auto unfit = check_access_name(*identity))
            return bad_parameter("identity", unfit->why);
        asked.identity = *identity;
    }
    const auto* word = call.parameters.find("realm");
    const auto realm = word != nullptr ? realm_called(*word) : std::nullopt;
    if (!realm) return bad_parameter("realm", "must be config, locks or members");
    const auto* verb = call.parameters.find("verb");
    const statemachine::Verbs verbs = verb != nullptr ? verb_called(*verb) : 0;
    if ((verbs & verbs_of(*realm)) == 0) {
        return bad_parameter("verb",
                             "for " + *word + ", must be " + any_of_words(verbs_of(*realm)));
    }
    const auto* given = call.parameters.find("name");
    const std::string name = given != nullptr ? *given : "";
    if (const auto unfit = check_prefix(name)) return bad_parameter("name", unfit->why);
    const bool is_prefix = name.empty() || name.ends_with('/') ||
                           verbs == statemachine::verb::quota ||
                           verbs == statemachine::verb::schema;
    asked.need = {is_prefix ? Need::Kind::prefix : Need::Kind::name, *realm, verbs, name};
    return asked;
}

struct RightFound {
    statemachine::Ptr<statemachine::Rights> rights{};  // Null: there is no such identity.
    bool is_on{};
};

Response right_explained(const Call& call, const RightAsked& asked, const RightFound& found) {
    using statemachine::AccessRefused;
    if (!found.is_on)
        return problem_response(call, problem_of(AccessRefused{AccessRefused::Reason::off}));
    if (found.rights == nullptr) {
        return problem_response(
            call,
            problem_of(AccessRefused{AccessRefused::Reason::no_such_identity, *asked.identity}));
    }
    const std::string& name = found.rights->identity().name;
    statemachine::Need need = asked.need;
    if (need.verbs == statemachine::verb::history && found.rights->allows(need)) {
        need.verbs = statemachine::verb::read;  // It is of no use without that.
        if (found.rights->allows(need)) need = asked.need;
    }
    const auto grant = found.rights->grant_of(need);
    JsonWriter json;
    json.open('{').text("identity", name).flag("allowed", grant.has_value());
    if (!grant) {
        json.text("detail", name + " lacks the permission " +
                                missing_text(*found.rights->denial({&need, 1}, 0)));
    } else {
        json.text("policy", grant->policy->name);
        if (grant->rule != nullptr) write_rule(json.key("rule"), *grant->rule);
    }
    return json_response(
        200,
        json.number("revision", call.pass.is_outsider() ? 0 : call.revision).close('}').take());
}

}  // namespace

void get_access(const CallPtr& call) {
    read(
        call, [](const statemachine::Machine& state) { return state.access(); },
        [](const Call& back, const statemachine::Ptr<statemachine::AccessBook>& book) {
            const Identified who = identify(*book, back.pass.shown);
            const auto& rights = who.rights;
            JsonWriter json;
            json.open('{').flag("enabled", book->is_on()).flag("narrowed", book->is_narrowed());
            json.text("identity", rights->identity().name).text("proof", proof_text(who));
            json.flag("operator", book->is_on() && rights->is_operator()).key("policies").open('[');
            for (const auto& policy : rights->identity().policies) json.text(policy);
            return json_response(200, json.close(']').close('}').take());
        });
}

void enable_access(const CallPtr& call) {
    using statemachine::Denied;
    if (const auto problem = bad_idempotency_key(*call)) return respond(call, *problem);
    if (!call->pass.is_judged) {
        if (!call->pass.shown.wire.is_operator_at_socket) {
            return refuse_caller(call, problem_of(Denied{Denied::Why::not_at_socket}, {}));
        }
        call->pass.count_as_socket();
    }
    look_at_status(call, [](const CallPtr& back, const core::Status& status) {
        const bool needs_tls = back->services.options.access.peers_need_tls;
        if (const auto name = plain_member_elsewhere(status, needs_tls); !name.empty()) {
            return respond(
                back,
                {ProblemCode::access_refused,
                 "access control requires authenticated connections between members, because " +
                     name +
                     " is not on a loopback address; start every member with --peer-tls require "
                     "first",
                 R"(,"reason":"plain-members")"});
        }
        execute(back, statemachine::ChangeAccess{statemachine::EnableAccess{}}, switched_on);
    });
}

void explain_access(const CallPtr& call) {
    const auto asked = parse_right_asked(*call);
    if (!asked) return respond(call, asked.error());
    const bool is_about_itself =
        !asked->identity || *asked->identity == call->pass.who.rights->identity().name;
    statemachine::Needs needs;
    if (!is_about_itself) needs.push_back({.kind = statemachine::Need::Kind::operators});
    require(call, std::move(needs), [asked = *asked, is_about_itself](const CallPtr& allowed) {
        read(
            allowed,
            [allowed, asked, is_about_itself](const statemachine::Machine& state) {
                const auto& book = *state.access();
                return RightFound{is_about_itself ? rights_in(state, allowed->pass)
                                                  : book.rights_of_name(*asked.identity),
                                  book.is_on()};
            },
            [asked](const Call& back, const RightFound& found) {
                return right_explained(back, asked, found);
            });
    });
}

}  // namespace gavel::api
