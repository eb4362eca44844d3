// These handlers manage the issuers whose JWTs can be exchanged for access tokens.

#include <utility>

#include "api/resources/access_change.h"
#include "api/resources/access_documents.h"
#include "api/resources/resources.h"
#include "api/signin/issuer_document.h"

namespace gavel::api {

void list_issuers(const CallPtr& call) {
    list_access_documents(call, &statemachine::AccessState::issuers, "issuers");
}

void get_issuer(const CallPtr& call) {
    get_access_document(call, &statemachine::AccessState::issuers,
                        statemachine::AccessRefused::Reason::no_such_issuer);
}

void put_issuer(const CallPtr& call) {
    if (!require_access_name(call)) return;
    auto issuer = parse_issuer(call->name, call->request.body);
    if (!issuer) return respond(call, issuer.error());
    change_access(call, statemachine::SetIssuer{*std::move(issuer)});
}

void delete_issuer(const CallPtr& call) {
    if (require_access_name(call)) change_access(call, statemachine::RemoveIssuer{call->name});
}

}  // namespace gavel::api
