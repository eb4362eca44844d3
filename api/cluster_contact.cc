#include "api/cluster_contact.h"

#include "base/hex.h"

namespace gavel::api {

std::optional<Problem> check_cluster(const Call& call) {
    const auto* named = call.request.header("if-cluster");
    if (named == nullptr) return std::nullopt;
    const auto expected = named->size() == 8 ? parse_hex(*named) : std::nullopt;
    if (!expected) {
        return Problem{ProblemCode::bad_header,
                       "If-Cluster must be the eight hexadecimal digits of a Gavel-Cluster header"};
    }
    const core::HistoryId own = call.services.gateway.fingerprint();
    if (own == 0) return to_problem(core::Failure{core::Failure::Kind::no_leader}, false);
    if (own == *expected) return std::nullopt;
    return Problem{ProblemCode::wrong_cluster, "this member belongs to cluster " + hex(own, 8) +
                                                   ", not to " + *named + "; nothing was done"};
}

statemachine::Ptr<core::Endpoints> unknown_endpoints(const Call& call) {
    const auto* known = call.request.header("known-endpoints");
    if (known == nullptr) return nullptr;
    auto endpoints = call.services.gateway.endpoints();
    return endpoints != nullptr && endpoints->tag != *known ? endpoints : nullptr;
}

Problem cut_off() {
    return {ProblemCode::no_leader,
            "this member has lost contact with the leader and cannot report changes; use another "
            "member"};
}

}  // namespace gavel::api
