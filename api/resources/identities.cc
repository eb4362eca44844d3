// These handlers manage identities and policies.

#include <utility>
#include <vector>

#include "api/access/documents.h"
#include "api/access/mistaken_names.h"
#include "api/access/permission_names.h"
#include "api/resources/access_change.h"
#include "api/resources/access_documents.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

using statemachine::AccessRefused;
using statemachine::Machine;

struct IdentityPage {
    std::vector<IdentityAccount> accounts{};
    std::size_t bytes() const { return accounts.size() * 2 * item_bytes; }
};

// Returns one more account than the page has room for, if there is another.
std::vector<IdentityAccount> accounts_on_page(const Machine& state, const Page& paging) {
    const statemachine::AccessState& access_state = *state.access();
    std::vector<IdentityAccount> accounts;
    for (auto at = access_state.identities.upper_bound(paging.after);
         at != access_state.identities.end() && accounts.size() <= paging.limit; ++at) {
        accounts.push_back(account_of(state, access_state.rights_of(at->second->id)));
    }
    return accounts;
}

}  // namespace

void list_policies(const CallPtr& call) {
    list_access_documents(call, &statemachine::AccessState::policies, "policies");
}

void get_policy(const CallPtr& call) {
    get_access_document(call, &statemachine::AccessState::policies,
                        AccessRefused::Reason::no_such_policy);
}

void set_policy(const CallPtr& call) {
    if (!require_access_name(call)) return;
    auto policy = parse_policy(call->name, call->request.body);
    if (!policy) return respond(call, policy.error());
    if (const auto problem = reject_mistaken_names(*policy, *call->services.gateway.access()))
        return respond(call, *problem);
    change_access(call, statemachine::SetPolicy{*std::move(policy)});
}

void remove_policy(const CallPtr& call) {
    if (require_access_name(call)) change_access(call, statemachine::RemovePolicy{call->name});
}

void list_identities(const CallPtr& call) {
    const auto paging = require_access_page(call);
    if (!paging) return;
    read(
        call,
        [paging = *paging](const Machine& state) {
            return IdentityPage{accounts_on_page(state, paging)};
        },
        [limit = paging->limit](const Call& back, const IdentityPage& found) {
            const auto& accounts = found.accounts;
            JsonWriter json;
            json.open('{').number("revision", back.revision).key("identities").open('[');
            std::size_t count = 0;
            for (; count < accounts.size() && count < limit && json.size() < page_bytes_max;
                 ++count)
                write_document(json, back.services, accounts[count]);
            return end_page(
                json, back,
                count == accounts.size() ? "" : accounts[count - 1].rights->identity().name);
        });
}

void get_identity(const CallPtr& call) {
    if (!require_access_name(call)) return;
    read(
        call,
        [name = call->name](const Machine& state) {
            const statemachine::AccessState& access_state = *state.access();
            const auto found = access_state.identities.find(name);
            if (found == access_state.identities.end()) return IdentityAccount{};
            return account_of(state, access_state.rights_of(found->second->id));
        },
        [](const Call& back, const IdentityAccount& account) {
            if (account.rights == nullptr)
                return problem_response(
                    back,
                    problem_of(AccessRefused{AccessRefused::Reason::no_such_identity, back.name}));
            JsonWriter json;
            write_document(json, back.services, account);
            return access_document_response(json, account.rights->identity().revision);
        });
}

void set_identity(const CallPtr& call) {
    if (!require_access_name(call)) return;
    auto identity = parse_identity(call->name, call->request.body);
    if (!identity) return respond(call, identity.error());
    if (const auto problem = reject_mistaken_names(*identity, *call->services.gateway.access()))
        return respond(call, *problem);
    change_access(call, statemachine::SetIdentity{*std::move(identity)});
}

void remove_identity(const CallPtr& call) {
    if (require_access_name(call)) change_access(call, statemachine::RemoveIdentity{call->name});
}

}  // namespace gavel::api
