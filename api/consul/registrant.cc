#include "api/consul/registrant.h"

namespace gavel::api::consul {

Agent::Registrant prepare_registrant(const Call& call) {
    call.services.agent.forget_identities([&](statemachine::IdentityId id) {
        const auto access = call.services.gateway.access();
        const bool is_known = access->is_on() && access != statemachine::closed_access_state();
        return is_known && access->rights_of(id) == nullptr;
    });
    const statemachine::Rights& rights = *call.auth.principal.rights;
    return {.id = rights.id(),
            .is_operator = call.auth.has_reserve(),
            .limit = rights.allowance().registrations};
}

}  // namespace gavel::api::consul
