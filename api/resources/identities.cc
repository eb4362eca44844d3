// These handlers manage identities and policies.

#include <utility>

#include "api/access/documents.h"
#include "api/access/permission_names.h"
#include "api/etag.h"
#include "api/resources/access_change.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

template <class T>
using AccessTable = statemachine::AccessState::ByName<T> statemachine::AccessState::*;

bool validate_access_name(const CallPtr& call) {
    const auto invalid = check_access_name(call->name);
    if (invalid) respond(call, {ProblemCode::bad_name, invalid->why});
    return !invalid;
}

template <class T>
void list_documents(const CallPtr& call, AccessTable<T> table, std::string_view field) {
    const auto paging = page(*call);
    if (!paging) return respond(call, paging.error());
    if (!paging->after.empty() && check_access_name(paging->after))
        return respond(call, foreign_cursor());
    read(
        call, [](const statemachine::Machine& state) { return state.access(); },
        [table, field, paging = *paging](const Call& back, const auto& access_state) {
            const auto& all = (*access_state).*table;
            JsonWriter json;
            json.open('{').number("revision", back.revision).key(field).open('[');
            auto at = all.upper_bound(paging.after);
            for (std::size_t count = 0;
                 at != all.end() && count < paging.limit && json.size() < page_bytes_max;
                 ++at, ++count) {
                write_document(json, *at->second);
            }
            return end_page(json, back, at == all.end() ? "" : std::prev(at)->first);
        });
}

template <class T>
void get_document(const CallPtr& call, AccessTable<T> table,
                  statemachine::AccessRefused::Reason missing) {
    if (!validate_access_name(call)) return;
    read(
        call, [](const statemachine::Machine& state) { return state.access(); },
        [table, missing](const Call& back, const auto& access_state) {
            const auto found = ((*access_state).*table).find(back.name);
            if (found == ((*access_state).*table).end()) {
                return problem_response(
                    back, problem_of(statemachine::AccessRefused{missing, back.name}));
            }
            JsonWriter json;
            write_document(json, *found->second);
            auto response = json_response(200, json.take());
            response.add("ETag", etag(found->second->revision));
            return response;
        });
}

}  // namespace

void list_policies(const CallPtr& call) {
    list_documents(call, &statemachine::AccessState::policies, "policies");
}

void get_policy(const CallPtr& call) {
    get_document(call, &statemachine::AccessState::policies,
                 statemachine::AccessRefused::Reason::no_such_policy);
}

void set_policy(const CallPtr& call) {
    if (!validate_access_name(call)) return;
    auto policy = parse_policy(call->name, call->request.body);
    if (!policy) return respond(call, policy.error());
    change_access(call, statemachine::SetPolicy{*std::move(policy)});
}

void remove_policy(const CallPtr& call) {
    if (validate_access_name(call)) change_access(call, statemachine::RemovePolicy{call->name});
}

void list_identities(const CallPtr& call) {
    list_documents(call, &statemachine::AccessState::identities, "identities");
}

void get_identity(const CallPtr& call) {
    get_document(call, &statemachine::AccessState::identities,
                 statemachine::AccessRefused::Reason::no_such_identity);
}

void set_identity(const CallPtr& call) {
    if (!validate_access_name(call)) return;
    auto identity = parse_identity(call->name, call->request.body);
    if (!identity) return respond(call, identity.error());
    change_access(call, statemachine::SetIdentity{*std::move(identity)});
}

void remove_identity(const CallPtr& call) {
    if (validate_access_name(call)) change_access(call, statemachine::RemoveIdentity{call->name});
}

}  // namespace gavel::api
