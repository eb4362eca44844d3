// These handlers manage the named documents of access control: policies, identities and issuers.

#include "api/resources/access_documents.h"

#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "api/access/documents.h"
#include "api/etag.h"
#include "api/legacy/ask_first.h"
#include "api/preconditions.h"
#include "api/resources/holders.h"
#include "api/resources/resources.h"
#include "api/signin/issuer.h"
#include "api/signin/key_refresher.h"
#include "api/signin/person_name.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "base/hex.h"
#include "statemachine/keys/keys.h"

namespace gavel::api {
namespace {

using signin::write_document;
using statemachine::AccessRefused;
using statemachine::AccessState;
using statemachine::ChangeAccess;
using statemachine::Identity;
using statemachine::Machine;
using statemachine::Policy;
using statemachine::Revision;

template <class T>
using AccessDocuments = statemachine::AccessState::ByName<T> statemachine::AccessState::*;

template <class T>
constexpr NameCheck check_document_name =
    std::is_same_v<T, Identity> ? signin::check_identity_name : check_access_name;

// Responds with an error and returns false if the name in the path is invalid.
bool require_access_name(const CallPtr& call, NameCheck check = check_access_name) {
    const auto invalid = check(call->name);
    if (invalid) respond(call, {ProblemCode::bad_name, invalid->why});
    return !invalid;
}

// The router leaves a segment of the path as it is, but a person's name may have been escaped.
void decode_identity_name(Call& call) { call.name = percent_decode(call.name).value_or(call.name); }

// A document as one state has it. Only an identity has an account.
template <class T>
struct StoredDocument {
    StoredDocument(const Machine& state, statemachine::Ptr<T> stored)
        : document(std::move(stored)) {
        if constexpr (std::is_same_v<T, Identity>)
            account = account_of(state, state.access()->rights_of(document->id));
    }
    std::size_t bytes() const { return item_bytes; }
    void write(JsonWriter& json, const Services& services) const {
        if constexpr (std::is_same_v<T, Identity>) {
            write_document(json, services, account);
        } else {
            write_document(json, *document);
        }
    }

    statemachine::Ptr<T> document;
    IdentityAccount account{};
};

template <class T>
void list_access_documents(const CallPtr& call, AccessDocuments<T> table, std::string_view field) {
    const auto paging = page(*call);
    if (!paging) return respond(call, paging.error());
    if (!paging->after.empty() && check_document_name<T>(paging->after))
        return respond(call, foreign_cursor());
    read(
        call,
        [table, paging = *paging](const Machine& state) {
            // One more than the page has room for shows that there is another page.
            const auto& all = (*state.access()).*table;
            std::vector<StoredDocument<T>> found;
            for (auto at = all.upper_bound(paging.after);
                 at != all.end() && found.size() <= paging.limit; ++at)
                found.emplace_back(state, at->second);
            return found;
        },
        [field, limit = paging->limit](const Call& back, const auto& found) {
            JsonWriter json;
            json.open('{').number("revision", back.revision).key(field).open('[');
            std::size_t count = 0;
            while (count < found.size() && count < limit && json.size() < page_bytes_max)
                found[count++].write(json, back.services);
            return end_page(json, back,
                            count < found.size() ? found[count - 1].document->name : "");
        });
}

template <class T>
void get_access_document(const CallPtr& call, AccessDocuments<T> table,
                         AccessRefused::Reason missing) {
    if (!require_access_name(call, check_document_name<T>)) return;
    read(
        call,
        [table, name = call->name](const Machine& state) -> std::optional<StoredDocument<T>> {
            const auto& all = (*state.access()).*table;
            const auto found = all.find(name);
            if (found == all.end()) return std::nullopt;
            return StoredDocument<T>(state, found->second);
        },
        [missing](const Call& back, const auto& found) {
            if (!found)
                return problem_response(back, problem_of(AccessRefused{missing, back.name}));
            JsonWriter json;
            found->write(json, back.services);
            auto response = json_response(200, json.take());
            response.add("ETag", etag(found->document->revision));
            return response;
        });
}

Response access_change_response(const Call& call, const core::Executed& executed,
                                const std::vector<std::string>& ignored_keys) {
    static_assert(fields_of<statemachine::AccessChanged> == 3);
    if (const auto* failed = std::get_if<statemachine::PreconditionFailed>(&executed.outcome)) {
        Problem problem = to_problem(executed.outcome);
        problem.detail = failed->present == 0
                             ? "not found: " + call.name
                             : call.name + " is at revision " + std::to_string(failed->present);
        return problem_response(call, refusal(call, executed, std::move(problem)));
    }
    const auto* changed = std::get_if<statemachine::AccessChanged>(&executed.outcome);
    if (changed == nullptr) return problem_response(call, refusal(call, executed));
    JsonWriter json;
    json.open('{').text("name", call.name).number("revision", executed.revision);
    if (changed->token != 0) json.text("also_revoked", hex(changed->token));
    if (!ignored_keys.empty()) json.texts("ignored_keys", ignored_keys);
    json.number("sessions_ended", changed->sessions_ended).close('}');
    return json_response(changed->created ? 201 : 200, json.take());
}

// Returns a command with the request's conditions and options. The caller fills in its change.
Result<statemachine::ChangeAccess, Problem> access_command_of(const Call& call) {
    static_assert(fields_of<statemachine::ChangeAccess> == 4);
    RequestReader request(call);
    statemachine::ChangeAccess command;
    const bool now = request.permission("now");
    command.precondition = request.take(precondition_of(call));
    command.intervention = request.take(intervention_of(call));
    command.now = now || command.intervention.is_immediate;
    return request.result(std::move(command));
}

void execute_access_change(const CallPtr& call, statemachine::ChangeAccess command,
                           std::vector<std::string> ignored_keys = {}) {
    const Finish finish = [ignored_keys = std::move(ignored_keys)](const CallPtr& back,
                                                                   const core::Executed& executed) {
        back->respond(access_change_response(*back, executed, ignored_keys));
    };
    if (call->services.gateway.level() < statemachine::one_holder_level)
        return level_8::change_access(call, command, finish);
    execute(call, std::move(command), finish);
}

bool has_field(const Call& call, std::string_view name) {
    const auto fields = parse_json_object(call.request.body);
    return fields && find_field(*fields, name) != nullptr;
}

// These return only what a request can set, because the state machine assigns the rest.
Policy settings_of(const Policy& policy) {
    Policy settings{
        .name = policy.name, .is_operator = policy.is_operator, .allowance = policy.allowance};
    for (const auto& rule : policy.rules)
        settings.rules.push_back({rule.realm, rule.name, rule.verbs, rule.is_template});
    return settings;
}
Identity settings_of(const Identity& identity) {
    return {identity.name, identity.policies, identity.certificates, identity.allowance};
}

bool grants_access(const Policy& policy) { return policy.is_operator || !policy.rules.empty(); }
bool grants_access(const Identity& identity) {
    return !identity.policies.empty() || !identity.certificates.empty();
}

// Completes the command of a PUT, whose omitted fields keep the values of `present`. A document
// with a revision is complete, because a GET omits empty fields.
template <class Set, class T>
Result<ChangeAccess, Problem> plan_set(const Call& call, ChangeAccess command,
                                       const JsonFields& fields, const AccessState& state,
                                       const T* present, AccessRefused::Reason missing) {
    using Kind = statemachine::Precondition::Kind;
    constexpr std::size_t settings = 3;  // Both kinds of document have this many.
    const bool keeps_omitted = present != nullptr && !has_field(call, "revision");
    auto document = with_fields(keeps_omitted ? settings_of(*present) : T{.name = call.name},
                                fields, call.services.gateway.level());
    if (!document) return document.error();
    if (auto problem = reject_mistaken_names(*document, state)) return *std::move(problem);
    const Revision current = present != nullptr ? present->revision : 0;
    if (state.is_on() && statemachine::holds(command.precondition, current)) {
        // A revocation with a mistyped name must not pass as a creation.
        if (present == nullptr && command.precondition.kind != Kind::absent &&
            (command.now || !grants_access(*document))) {
            Problem problem = problem_of(AccessRefused{missing, call.name});
            problem.detail += "; to create it, send If-None-Match: *";
            return problem;
        }
        if (present != nullptr && fields.empty()) {
            return Problem{ProblemCode::malformed_body,
                           "the body has no field to change; an omitted field keeps its value, and "
                           "an empty array or object clears it"};
        }
        // The kept values must not undo a concurrent change.
        if (fields.size() < settings) {
            command.precondition = {present != nullptr ? Kind::matches : Kind::absent};
            if (present != nullptr) command.precondition.revisions = {current};
        }
    }
    command.change = Set{*std::move(document)};
    return command;
}

template <class Set, class T>
void set_document(const CallPtr& call, AccessDocuments<T> table, AccessRefused::Reason missing) {
    if (!require_access_name(call)) return;
    const auto command = access_command_of(*call);
    if (!command) return respond(call, command.error());
    query(
        call, {.timeout = call->services.options.request_timeout},
        [](const Machine& state) { return state.access(); },
        [command = *command, table, missing](const CallPtr& back, const auto& state, Revision) {
            const auto fields = parse_writable_fields(back->name, back->request.body);
            if (!fields) return respond(back, fields.error());
            const auto& all = (*state).*table;
            const auto found = all.find(back->name);
            const T* present = found != all.end() ? found->second.get() : nullptr;
            auto planned = plan_set<Set>(*back, command, *fields, *state, present, missing);
            if (!planned) return respond(back, planned.error());
            execute_access_change(back, *std::move(planned));
        });
}

void store_issuer(const CallPtr& call, statemachine::Issuer issuer, signin::KeySet keys) {
    issuer.keys = std::move(keys.text);
    change_access(call, statemachine::SetIssuer{std::move(issuer)}, std::move(keys.ignored));
}

void fetch_keys_and_store(const CallPtr& call, const statemachine::Issuer& issuer) {
    const auto on_fetched = [call, issuer](const Result<signin::KeySet, Unfit>& keys) {
        call->services.mailbox.post([call, issuer, keys] {
            if (!keys) return respond(call, bad_field("keys_url", keys.error().why));
            store_issuer(call, issuer, *keys);
        });
    };
    const auto& refresher = call->services.options.access.key_refresher;
    if (refresher == nullptr || !refresher->fetch(issuer, on_fetched))
        respond_to_failure(call, {core::Failure::Kind::overloaded});
}

statemachine::Issuer with_omitted_settings(const Call& call, statemachine::Issuer issuer,
                                           const statemachine::AccessState& stored) {
    const auto before = stored.issuers.find(issuer.name);
    if (before == stored.issuers.end() || has_field(call, "revision")) return issuer;
    if (!has_field(call, "token_ttl")) issuer.token_ttl = before->second->token_ttl;
    if (!has_field(call, "rules")) issuer.rules = before->second->rules;
    if (!has_field(call, "grants")) issuer.grants = before->second->grants;
    if (!has_field(call, "name_claim")) issuer.name_claim = before->second->name_claim;
    return issuer;
}

void check_and_store(const CallPtr& call, const statemachine::Issuer& issuer,
                     const std::vector<std::string>& ignored_keys,
                     const statemachine::AccessState& stored) {
    // The command is refused in this case. Without access control anyone may call this, so
    // nothing must be fetched.
    if (!stored.is_on()) return store_issuer(call, issuer, {issuer.keys});
    if (const auto problem = signin::reject_mistaken_issuer(issuer, stored))
        return respond(call, *problem);
    if (issuer.keys_url.empty()) return store_issuer(call, issuer, {issuer.keys, ignored_keys});
    if (call->services.gateway.level() < statemachine::one_holder_level)
        return respond_to_failure(call, {core::Failure::Kind::needs_level});

    // The other settings can be changed while the platform is unreachable.
    const auto before = stored.issuers.find(issuer.name);
    if (!issuer.keys.empty() && before != stored.issuers.end() &&
        before->second->issuer == issuer.issuer && before->second->keys_url == issuer.keys_url &&
        before->second->keys_ca == issuer.keys_ca) {
        if (issuer.keys == before->second->keys) return store_issuer(call, issuer, {issuer.keys});
        return respond(call,
                       bad_field("keys", "differ from those of keys_url; omit one of the two"));
    }
    fetch_keys_and_store(call, issuer);
}

}  // namespace

void change_access(const CallPtr& call, statemachine::AccessChange change,
                   std::vector<std::string> ignored_keys) {
    auto command = access_command_of(*call);
    if (!command) return respond(call, command.error());
    command->change = std::move(change);
    execute_access_change(call, *std::move(command), std::move(ignored_keys));
}

void list_policies(const CallPtr& call) {
    list_access_documents(call, &AccessState::policies, "policies");
}

void get_policy(const CallPtr& call) {
    get_access_document(call, &AccessState::policies, AccessRefused::Reason::no_such_policy);
}

void set_policy(const CallPtr& call) {
    set_document<statemachine::SetPolicy>(call, &AccessState::policies,
                                          AccessRefused::Reason::no_such_policy);
}

void remove_policy(const CallPtr& call) {
    if (require_access_name(call)) change_access(call, statemachine::RemovePolicy{call->name});
}

void list_identities(const CallPtr& call) {
    list_access_documents(call, &AccessState::identities, "identities");
}

void get_identity(const CallPtr& call) {
    decode_identity_name(*call);
    get_access_document(call, &AccessState::identities, AccessRefused::Reason::no_such_identity);
}

void set_identity(const CallPtr& call) {
    decode_identity_name(*call);
    if (check_access_name(call->name) && !signin::check_identity_name(call->name))
        return respond(call,
                       problem_of(AccessRefused{AccessRefused::Reason::is_person, call->name}));
    set_document<statemachine::SetIdentity>(call, &AccessState::identities,
                                            AccessRefused::Reason::no_such_identity);
}

void remove_identity(const CallPtr& call) {
    decode_identity_name(*call);
    if (require_access_name(call, signin::check_identity_name))
        change_access(call, statemachine::RemoveIdentity{call->name});
}

void list_issuers(const CallPtr& call) {
    list_access_documents(call, &AccessState::issuers, "issuers");
}

void get_issuer(const CallPtr& call) {
    get_access_document(call, &AccessState::issuers, AccessRefused::Reason::no_such_issuer);
}

void put_issuer(const CallPtr& call) {
    if (!require_access_name(call)) return;
    std::vector<std::string> ignored_keys;
    auto issuer = signin::parse_issuer(call->name, call->request.body, &ignored_keys);
    if (!issuer) return respond(call, issuer.error());
    // The read is linearizable, because an identity may just have been created on another member.
    query(
        call, {.timeout = call->services.options.request_timeout},
        [](const statemachine::Machine& state) { return state.access(); },
        [issuer = *std::move(issuer), ignored_keys](const CallPtr& back, const auto& stored,
                                                    std::uint64_t) {
            check_and_store(back, with_omitted_settings(*back, issuer, *stored), ignored_keys,
                            *stored);
        });
}

void delete_issuer(const CallPtr& call) {
    if (require_access_name(call)) change_access(call, statemachine::RemoveIssuer{call->name});
}

}  // namespace gavel::api
