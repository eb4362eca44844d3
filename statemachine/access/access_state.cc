#include "statemachine/access/access_state.h"

#include <memory>
#include <utility>
#include <vector>

namespace gavel::statemachine {
namespace {

Ptr<Rights> built_in_rights(std::string_view name, IdentityId id, bool is_operator) {
    std::vector<Ptr<Policy>> policies;
    if (is_operator) {
        policies.push_back(std::make_shared<const Policy>(
            Policy{.name = std::string(operators_policy), .is_operator = true}));
    }
    return std::make_shared<const Rights>(
        std::make_shared<const Identity>(Identity{.name = std::string(name), .id = id}),
        std::move(policies));
}

}  // namespace

Ptr<Rights> AccessState::rights_of(const Caller& caller) const {
    static const Ptr<Rights> unrestricted = built_in_rights(anonymous_name, anonymous_id, true);
    if (!is_on()) return unrestricted;
    switch (caller.by) {
        case Caller::By::token: {
            const auto found = tokens.find(caller.token);
            if (found == tokens.end()) return nullptr;
            const AccessToken& presented = *found->second;
            return presented.invites.empty() ? rights_of_name(presented.identity)
                                             : rights_of(invited_id);
        }
        case Caller::By::certificate:
            for (const std::string& name : caller.names) {
                const auto found = certificates.find(name);
                if (found != certificates.end()) return rights_of(found->second);
            }
            break;
        case Caller::By::socket:
            return rights_of(socket_id);
        case Caller::By::nothing:
            break;
    }
    return rights_of(anonymous_id);
}

Ptr<Rights> AccessState::rights_of(IdentityId id) const {
    static const Ptr<Rights> socket_rights = built_in_rights(socket_name, socket_id, true);
    static const Ptr<Rights> invited_rights = built_in_rights("an invitation", invited_id, false);
    if (id == socket_id) return socket_rights;
    if (id == invited_id) return invited_rights;
    const auto found = rights.find(id);
    return found == rights.end() ? nullptr : found->second;
}

Ptr<Rights> AccessState::rights_of_name(std::string_view name) const {
    if (name == socket_name) return rights_of(socket_id);
    const auto found = identities.find(name);
    return found == identities.end() ? nullptr : rights_of(found->second->id);
}

Ptr<AccessToken> AccessState::token(TokenId id) const {
    const auto found = tokens.find(id);
    return found == tokens.end() ? nullptr : found->second;
}

bool admits(const AccessToken& invitation, std::string_view name, std::uint64_t incarnation) {
    return incarnation != 0 && name == invitation.invites &&
           (invitation.incarnation == 0 || invitation.incarnation == incarnation);
}

const Ptr<AccessState>& disabled_access_state() {
    static const auto state = std::make_shared<const AccessState>();
    return state;
}

const Ptr<AccessState>& closed_access_state() {
    static const auto state = std::make_shared<const AccessState>(AccessState{
        .switched = std::make_shared<const AccessSwitch>(AccessSwitch{1, 1}),
        .rights = {{anonymous_id, built_in_rights(anonymous_name, anonymous_id, false)}}});
    return state;
}

}  // namespace gavel::statemachine
