#include "statemachine/access/access_state.h"

#include <memory>
#include <utility>
#include <vector>

namespace gavel::statemachine {
namespace {

Ptr<Rights> built_in(std::string_view name, IdentityId id, bool is_operator) {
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

Ptr<Rights> AccessBook::rights_of(const Caller& caller) const {
    static const Ptr<Rights> unbounded = built_in(anonymous_name, anonymous_id, true);
    if (!is_on()) return unbounded;
    switch (caller.by) {
        case Caller::By::token: {
            const auto found = tokens.find(caller.token);
            if (found == tokens.end()) return nullptr;
            const AccessToken& shown = *found->second;
            return shown.invites.empty() ? rights_of_name(shown.identity) : rights_of(invited_id);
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

Ptr<Rights> AccessBook::rights_of(IdentityId id) const {
    static const Ptr<Rights> of_socket = built_in(socket_name, socket_id, true);
    static const Ptr<Rights> of_invited = built_in("an invitation", invited_id, false);
    if (id == socket_id) return of_socket;
    if (id == invited_id) return of_invited;
    const auto found = rights.find(id);
    return found == rights.end() ? nullptr : found->second;
}

Ptr<Rights> AccessBook::rights_of_name(std::string_view name) const {
    if (name == socket_name) return rights_of(socket_id);
    const auto found = identities.find(name);
    return found == identities.end() ? nullptr : rights_of(found->second->id);
}

Ptr<AccessToken> AccessBook::token(TokenId id) const {
    const auto found = tokens.find(id);
    return found == tokens.end() ? nullptr : found->second;
}

bool admits(const AccessToken& invitation, std::string_view name, std::uint64_t incarnation) {
    return incarnation != 0 && name == invitation.invites &&
           (invitation.incarnation == 0 || invitation.incarnation == incarnation);
}

const Ptr<AccessBook>& book_without_access() {
    static const auto book = std::make_shared<const AccessBook>();
    return book;
}

const Ptr<AccessBook>& closed_book() {
    static const auto book = std::make_shared<const AccessBook>(
        AccessBook{.switched = std::make_shared<const AccessSwitch>(AccessSwitch{1, 1}),
                   .rights = {{anonymous_id, built_in(anonymous_name, anonymous_id, false)}}});
    return book;
}

}  // namespace gavel::statemachine
