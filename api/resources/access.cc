// These handlers enable access control, identify the caller, and explain a permission.

#include <string>
#include <utility>

#include "api/access/authorisation.h"
#include "api/access/documents.h"
#include "api/access/permission_names.h"
#include "api/resources/health.h"
#include "api/resources/resources.h"
#include "api/signin/person_name.h"
#include "api/write/write.h"

namespace gavel::api {
namespace {

Response access_enabled_response(const Call& call, const core::Executed& executed) {
    const auto* changed = std::get_if<statemachine::AccessChanged>(&executed.outcome);
    if (changed == nullptr) return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.open('{').flag("enabled", true).flag("changed", changed->created);
    return json_response(200, json.number("revision", executed.revision).close('}').take());
}

struct PermissionQuery {
    std::optional<std::string> identity{};  // It is empty if the query is about the caller.
    statemachine::Permission need{};
};

Result<PermissionQuery, Problem> parse_permission_query(const Call& call) {
    using statemachine::Permission;
    PermissionQuery question;
    RequestReader request(call);
    question.identity = request.text("identity", signin::check_identity_name);
    if (request.problem()) return *request.problem();
    const auto* word = call.parameters.find("realm");
    const auto realm = word != nullptr ? parse_realm(*word) : std::nullopt;
    if (!realm) return bad_parameter("realm", "must be config, locks or members");
    const auto* verb = call.parameters.find("verb");
    const statemachine::Verbs verbs = verb != nullptr ? parse_verb(*verb) : 0;
    if ((verbs & verbs_of(*realm)) == 0) {
        return bad_parameter("verb",
                             "for " + *word + ", must be " + describe_verbs(verbs_of(*realm)));
    }
    const NameCheck check =
        *realm == statemachine::Realm::config ? check_key_prefix : check_lock_prefix;
    const std::string name = request.text("name", check).value_or("");
    const bool is_prefix = name.empty() || name.ends_with('/') ||
                           verbs == statemachine::verb::quota ||
                           verbs == statemachine::verb::schema;
    question.need = {is_prefix ? Permission::Kind::prefix : Permission::Kind::name, *realm, verbs,
                     name};
    return request.result(std::move(question));
}

struct PermissionLookup {
    statemachine::Ptr<statemachine::Rights> rights{};  // It is null if the identity does not exist.
    bool is_on{};
};

Response permission_response(const Call& call, const PermissionQuery& question,
                             const PermissionLookup& found) {
    using statemachine::AccessRefused;
    if (!found.is_on)
        return problem_response(call, problem_of(AccessRefused{AccessRefused::Reason::off}));
    if (found.rights == nullptr) {
        return problem_response(
            call,
            problem_of(AccessRefused{AccessRefused::Reason::no_such_identity, *question.identity}));
    }
    const std::string& name = found.rights->identity().name;
    statemachine::Permission need = question.need;
    if (need.verbs == statemachine::verb::history && found.rights->allows(need)) {
        need.verbs = statemachine::verb::read;  // The history permission is useless without it.
        if (found.rights->allows(need)) need = question.need;
    }
    const auto grant = found.rights->grant_of(need);
    JsonWriter json;
    json.open('{').text("identity", name).flag("allowed", grant.has_value());
    if (!grant) {
        json.text("detail", name + " lacks the permission " +
                                describe_missing_right(*found.rights->denial({&need, 1})));
    } else {
        json.text("policy", grant->policy->name);
        if (grant->rule != nullptr)
            write_rule(json.key("rule"), found.rights->expand(*grant->rule));
    }
    return json_response(
        200,
        json.number("revision", call.auth.is_unprivileged() ? 0 : call.revision).close('}').take());
}

}  // namespace

void get_access(const CallPtr& call) {
    read(
        call,
        [call](const statemachine::Machine& state) {
            return std::pair(state.access(), account_of(state, rights_in(state, call->auth)));
        },
        [](const Call& back, const auto& found) {
            const auto& [access_state, account] = found;
            const Principal who = identify(*access_state, back.auth.credentials);
            const auto& rights = who.rights;
            JsonWriter json;
            json.open('{')
                .flag("enabled", access_state->is_on())
                .flag("narrowed", access_state->is_narrowed());
            json.text("identity", rights->identity().name).text("proof", describe_credential(who));
            json.flag("operator", access_state->is_on() && rights->is_operator());
            json.texts("policies", rights->identity().policies);
            // The use of `anonymous` would show other clients' activity to a caller without rights.
            if (access_state->is_on() && !has_no_access(rights.get()))
                write_account(json, back.services, account);
            return json_response(200, json.close('}').take());
        });
}

void enable_access(const CallPtr& call) {
    using statemachine::Denied;
    if (!call->auth.is_enforced) {
        if (!call->auth.credentials.transport.is_socket_operator) {
            return deny_request(call, problem_of(Denied{Denied::Why::not_at_socket}, {}));
        }
        call->auth.identify_as_socket();
    }
    look_at_status(call, [](const CallPtr& back, const core::Status& status) {
        const bool needs_tls = back->services.options.access.peers_need_tls;
        if (const auto name = first_unprotected_member(status, needs_tls); !name.empty()) {
            return respond(
                back,
                {ProblemCode::access_refused,
                 "access control requires authenticated connections between members, because " +
                     name +
                     " is not on a loopback address; start every member with --peer-tls require "
                     "first",
                 R"(,"reason":"plain-members")"});
        }
        execute(back, statemachine::ChangeAccess{statemachine::EnableAccess{}},
                access_enabled_response);
    });
}

void explain_access(const CallPtr& call) {
    const auto question = parse_permission_query(*call);
    if (!question) return respond(call, question.error());
    const bool is_about_caller =
        !question->identity || *question->identity == call->auth.principal.rights->identity().name;
    statemachine::Permissions needs;
    if (!is_about_caller) needs.push_back({.kind = statemachine::Permission::Kind::operators});
    require_rights(
        call, std::move(needs), [question = *question, is_about_caller](const CallPtr& allowed) {
            read(
                allowed,
                [allowed, question, is_about_caller](const statemachine::Machine& state) {
                    const auto& access_state = *state.access();
                    return PermissionLookup{is_about_caller
                                                ? rights_in(state, allowed->auth)
                                                : access_state.rights_of_name(*question.identity),
                                            access_state.is_on()};
                },
                [question](const Call& back, const PermissionLookup& found) {
                    return permission_response(back, question, found);
                });
        });
}

}  // namespace gavel::api
