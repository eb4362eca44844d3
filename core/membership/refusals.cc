#include "core/membership/refusals.h"

namespace gavel::core {
namespace {

struct RefusalWording {
    std::string_view code{};
    std::string text{};
};

RefusalWording wording_of(const statemachine::MembersRefused& outcome) {
    using Reason = statemachine::MembersRefused::Reason;
    const std::string member = "member " + std::to_string(outcome.member);
    switch (outcome.reason) {
        case Reason::no_such_member:
            return {"no-such-member", "there is no " + member};
        case Reason::name_taken:
            return {"name-taken", member + " already has this name"};
        case Reason::address_taken:
            return {"address-taken", member + " already has this peer address"};
        case Reason::registered_otherwise:
            return {
                "registered-otherwise",
                "this data directory is registered as " + member +
                    " with a different name or peer address; start it with the registered values, "
                    "or remove " +
                    member + " and use an empty data directory"};
        case Reason::no_voter_left:
            return {"no-voter-left", "the cluster would have no voters"};
        case Reason::too_many_voters:
            return {"too-many-voters", "the cluster would exceed the maximum number of voters"};
        case Reason::too_many_members:
            return {"too-many-members", "the cluster would exceed the maximum number of members"};
        case Reason::too_many_pending:
            return {"too-many-pending",
                    "too many membership changes are pending; wait until they take effect"};
        case Reason::old_program:
            return {"old-program",
                    "the joining member does not support the cluster's format level; join with a "
                    "newer version of gaveld"};
        case Reason::ids_used_up:
            break;
    }
    return {"ids-used-up", "all member IDs have been used"};
}

}  // namespace

std::string refusal_text(const statemachine::MembersRefused& outcome) {
    return wording_of(outcome).text;
}

std::string refusal_text(const statemachine::EpochMismatch& outcome) {
    return "the membership changed concurrently; the latest epoch is " +
           std::to_string(outcome.present);
}

std::string_view reason_code(statemachine::MembersRefused::Reason reason) {
    return wording_of({.reason = reason}).code;
}

}  // namespace gavel::core
