#include "tls/port_verification.h"

#include <openssl/x509_vfy.h>

#include <algorithm>

namespace gavel::tls {
namespace {

Result<Chain, Distrust> verdict_on_a_member(const Trust& members, const Trust& clients,
                                            const Chain& chain, Trust::Dates dates) {
    auto path = members.judge(chain, dates, &clients);
    if (!path || !members.rules().names.empty()) return path;
    if (std::ranges::find_first_of(*path, clients.authorities(), &Certificate::has_key_of) !=
        path->end()) {
        return Distrust{X509_V_ERR_CERT_REJECTED, "is issued by a client CA"};
    }
    return path;
}

}  // namespace

Result<Chain, Distrust> verdict_at(const Trust& here, const Trust* there, const Chain& chain,
                                   Trust::Dates dates) {
    if (there == nullptr) return here.judge(chain, dates);
    if (here.rules().party == Party::member) return verdict_on_a_member(here, *there, chain, dates);
    auto as_client = here.judge(chain, dates, there);
    if (as_client || as_client.error().code == X509_V_ERR_CERT_REVOKED) return as_client;
    const Trust& members = *there;
    auto as_member = verdict_on_a_member(members, here, chain, dates);
    const bool is_no_client = as_client.error().code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT;
    return as_member || is_no_client ? as_member : as_client;
}

}  // namespace gavel::tls
