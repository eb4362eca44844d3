#include "daemon/peers/peer_tls.h"

#include <algorithm>

#include "tls/certificate.h"

namespace gavel::daemon {

std::string MemberNames::describe_mismatch(const tls::Certificate& certificate) const {
    const auto is_named = [&](const std::string& host) { return certificate.matches_host(host); };
    if (name.empty() || certificate.has_name(name) || std::ranges::any_of(hosts, is_named))
        return {};
    return "does not name the member " + name +
           (hosts.empty() ? "" : " or its recorded host " + hosts.front());
}

}  // namespace gavel::daemon
