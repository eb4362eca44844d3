#include "tls/port_verification.h"

#include <openssl/x509_vfy.h>

#include <algorithm>

namespace gavel::tls {
namespace {

Result<Chain, ChainError> verify_member(const TrustStore& members, const TrustStore& clients,
                                        const Chain& chain, TrustStore::DateCheck dates) {
    auto path = members.verify(chain, dates, &clients);
    if (!path || !members.rules().names.empty()) return path;
    if (std::ranges::find_first_of(*path, clients.authorities(), &Certificate::has_key_of) !=
        path->end()) {
        return ChainError{X509_V_ERR_CERT_REJECTED, "is issued by a client CA"};
    }
    return path;
}

}  // namespace

Result<Chain, ChainError> verify_at_port(const TrustStore& own, const TrustStore* other_port,
                                         const Chain& chain, TrustStore::DateCheck dates) {
    if (other_port == nullptr) return own.verify(chain, dates);
    if (own.rules().party == Party::member) return verify_member(own, *other_port, chain, dates);
    auto as_client = own.verify(chain, dates, other_port);
    if (as_client || as_client.error().code == X509_V_ERR_CERT_REVOKED) return as_client;
    const TrustStore& members = *other_port;
    auto as_member = verify_member(members, own, chain, dates);
    const bool lacks_client_ca = as_client.error().code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT;
    return as_member || lacks_client_ca ? as_member : as_client;
}

}  // namespace gavel::tls
