#pragma once

#include "base/result.h"
#include "tls/trust_store.h"

namespace gavel::tls {

// What a handshake makes of a chain at the port with `here`. `there`: of a member's other port, or
// null. A member's certificate passes at the clients' port, a client's CA vouches for no member,
// and what either port revokes is revoked at both.
Result<Chain, Distrust> verdict_at(const Trust& here, const Trust* there, const Chain& chain,
                                   Trust::Dates dates);

}  // namespace gavel::tls
