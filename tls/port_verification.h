#pragma once

#include "base/result.h"
#include "tls/trust_store.h"

namespace gavel::tls {

// Verifies a chain at one port of a member. `other_port` is the trust store of the member's other
// port, or null. A member's certificate is accepted at the client port, a client CA cannot issue a
// member's certificate, and a revocation at either port applies to both.
Result<Chain, ChainError> verify_at_port(const TrustStore& own, const TrustStore* other_port,
                                         const Chain& chain, TrustStore::DateCheck dates);

}  // namespace gavel::tls
